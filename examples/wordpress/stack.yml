# WordPress on a Galera cluster, for any swarm. README.md says how to start it.
version: "3.8"

services:
  # Three servers with all data each. Two of them keep the site running.
  db:
    image: ${MARIADB_IMAGE:-mariadb:11.4}
    entrypoint: [bash, /etc/galera]
    command: [run]
    environment:
      MEMBERS: 3 # as many as replicas
    networks: [inside]
    volumes: ["db:/var/lib/mysql"]
    secrets: [wordpress_db]
    configs:
      - {source: galera, target: /etc/galera}
      - {source: mariadb, target: /etc/mariadb.cnf}
    healthcheck:
      test: [CMD, bash, /etc/galera, healthy]
      interval: 5s
      timeout: 20s
      retries: 10
      start_period: 1h # a new server copies all data first
    stop_grace_period: 50s # after a minute its successor starts in any case
    deploy:
      replicas: 3
      # Clients get the addresses of all healthy replicas, and take the next one when one does not answer.
      endpoint_mode: dnsrr
      placement:
        max_replicas_per_node: 1
        constraints: ["node.labels.site == ${SITE:-a}", "node.labels.db == yes"]
      update_config: {parallelism: 1, order: stop-first, failure_action: pause, monitor: 10s}
      restart_policy: {delay: 2s}

  # WordPress itself. It keeps nothing but uploads, so it may have any number of replicas.
  app:
    image: ${WORDPRESS_IMAGE:-wordpress:6-fpm}
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_PASSWORD_FILE: /run/secrets/wordpress_db
      # Plugins and updates belong into the image: a replica cannot install them for the others.
      WORDPRESS_CONFIG_EXTRA: define('DISALLOW_FILE_MODS', true);
      # WordPress takes no key that is used twice. It makes its own and keeps them in the database, where all replicas find them.
      WORDPRESS_AUTH_KEY: shared
      WORDPRESS_AUTH_SALT: shared
      WORDPRESS_SECURE_AUTH_KEY: shared
      WORDPRESS_SECURE_AUTH_SALT: shared
      WORDPRESS_LOGGED_IN_KEY: shared
      WORDPRESS_LOGGED_IN_SALT: shared
      WORDPRESS_NONCE_KEY: shared
      WORDPRESS_NONCE_SALT: shared
    networks: [inside]
    volumes: ["uploads:/var/www/html/wp-content/uploads"]
    secrets: [wordpress_db]
    configs:
      - {source: fpm, target: /usr/local/etc/php-fpm.d/zz-stack.conf}
      - {source: file, target: /etc/file.php}
      - {source: healthy, target: /etc/healthy.php}
    healthcheck:
      test: [CMD, php, /etc/healthy.php]
      interval: 5s
      timeout: 20s
      retries: 6
      start_period: 30s
    stop_signal: SIGQUIT # ends when the last request is answered
    stop_grace_period: 30s
    deploy:
      replicas: 2
      endpoint_mode: dnsrr
      update_config: {parallelism: 1, order: start-first, failure_action: rollback, monitor: 10s}
      rollback_config: {parallelism: 0, order: start-first}

  web:
    image: ${NGINX_IMAGE:-nginx:1.28}
    command: [nginx, -g, daemon off;]
    networks: [inside]
    ports:
      - {target: 80, published: "${PORT:-80}", mode: "${PORT_MODE:-ingress}"}
    configs:
      - {source: nginx, target: /etc/nginx/nginx.conf}
    healthcheck:
      test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/80"]
      interval: 5s
    stop_signal: SIGQUIT
    deploy:
      replicas: 2
      placement:
        max_replicas_per_node: 1
      update_config: {parallelism: 1, order: "${WEB_ORDER:-start-first}", failure_action: rollback, monitor: 5s}

networks:
  inside:

volumes:
  db:
  # On one node each. With more than one node for `app`, give them one share, such as:
  #   driver_opts: {type: nfs, o: "addr=10.0.0.9,rw", device: ":/uploads"}
  uploads:

secrets:
  wordpress_db: {external: true}

# Configs cannot be changed. A changed file needs a new name here.
configs:
  galera: {name: wordpress-galera-1, file: galera}
  mariadb: {name: wordpress-mariadb-1, file: mariadb.cnf}
  fpm: {name: wordpress-fpm-1, file: fpm.conf}
  file: {name: wordpress-file-1, file: file.php}
  healthy: {name: wordpress-healthy-1, file: healthy.php}
  nginx: {name: wordpress-nginx-1, file: nginx.conf}
