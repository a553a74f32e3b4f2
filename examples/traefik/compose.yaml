# Traefik on a manager, in place of Skep's reverse proxy:
#
#   skep edge down
#   docker network create --driver overlay traefik
#   skep deploy
#
# An application joins the external network "traefik", and has these under deploy.labels:
#
#   traefik.enable: "true"
#   traefik.http.routers.app.rule: Host(`app.example.com`)
#   traefik.http.services.app.loadbalancer.server.port: "8000"
name: traefik
services:
  proxy:
    image: traefik:v3.7
    command:
      - --providers.swarm.exposedByDefault=false
      - --providers.swarm.network=traefik
      - --entryPoints.web.address=:80
      - --entryPoints.websecure.address=:443
      - --global.checkNewVersion=false
    ports:
      - { target: 80, published: 80, mode: host }
      - { target: 443, published: 443, mode: host }
    volumes:
      - ${MANAGER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock
    networks: [traefik]
    deploy:
      mode: global
      placement:
        constraints: [node.role==manager]
networks:
  traefik:
    external: true
