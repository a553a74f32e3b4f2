FROM busybox
COPY index.html /www/
CMD sed -i "s/CONTAINER/$(hostname)/" /www/index.html && exec httpd -f -p 8000 -h /www
