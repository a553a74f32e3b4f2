# psql, and BusyBox's web server.
FROM postgres:17
COPY --from=busybox:musl /bin/busybox /bin/busybox
COPY index.cgi /www/cgi-bin/
COPY title.txt /www/
USER postgres
ENTRYPOINT ["busybox", "httpd", "-f", "-p", "8000", "-h", "/www"]
STOPSIGNAL SIGTERM
