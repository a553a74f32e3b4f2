# Behaves like the official image as far as examples/guestbook needs it.
FROM postgres:debian
USER 0
ENV PGDATA=/var/lib/postgresql/data
COPY entrypoint /
RUN mkdir -p $PGDATA /var/run/postgresql && chown 999 $PGDATA /var/run/postgresql && chmod 700 $PGDATA
USER postgres
STOPSIGNAL SIGINT
ENTRYPOINT ["/entrypoint"]
