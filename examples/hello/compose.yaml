# What ./quickstart deploys. On your own cluster: DOMAIN=hello.example.com skep deploy
name: hello
services:
  web:
    build: .
    init: true
    healthcheck:
      test: wget -qO /dev/null http://127.0.0.1:8000/
      interval: 2s
    deploy:
      replicas: 3
      update_config: { parallelism: 3, monitor: 2s }
    x-ports: ["${DOMAIN:?set it to the hostname of the site}:8000/http"]
