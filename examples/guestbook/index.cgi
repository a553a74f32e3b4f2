#!/bin/sh
# GET lists the entries. POST adds its body as one.
PGPASSWORD=$(cat /run/secrets/db-password)
export PGPASSWORD PGCONNECT_TIMEOUT=5 PGOPTIONS=--client-min-messages=warning

if entries=$(psql -qAt -v ON_ERROR_STOP=1 -v entry="$(head -c "${CONTENT_LENGTH:-0}")" <<'SQL'
create table if not exists entries (id serial, entry text);
insert into entries (entry) select :'entry' where :'entry' <> '';
select '- ' || entry from entries order by id;
SQL
); then
    printf 'Content-Type: text/plain; charset=utf-8\r\n\r\n%s\n%s\n' "$(cat /www/title.txt)" "$entries"
else
    printf 'Status: 503 Service Unavailable\r\nContent-Type: text/plain\r\n\r\nThe database does not answer.\n'
fi
