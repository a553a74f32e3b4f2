# The application of docs/getting-started/first-app.md.
name: guestbook
services:
  web:
    build: .
    init: true
    environment: { PGHOST: db, PGUSER: postgres }
    secrets: [db-password]
    depends_on:
      db: { condition: service_healthy }
    healthcheck:
      test: busybox wget -qO /dev/null http://127.0.0.1:8000/title.txt
      interval: 2s
    deploy:
      replicas: 2
    x-ports: ["${DOMAIN:?set it to the hostname of the site}:8000/https"]
  db:
    image: postgres:17
    environment: { POSTGRES_PASSWORD_FILE: /run/secrets/db-password }
    secrets: [db-password]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck:
      test: pg_isready -h 127.0.0.1
      interval: 2s
      start_period: 1m
    deploy:
      endpoint_mode: dnsrr # clients connect directly, and not through a load balancer
    x-backup: daily
volumes:
  data:
secrets:
  # PostgreSQL reads this file only when it creates the database. Changing it later does not change the password:
  # also set the new one with `skep exec db psql -U postgres -c '\password'`, and then deploy.
  db-password: { file: db-password }
