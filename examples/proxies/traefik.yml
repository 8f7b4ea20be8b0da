# Traefik in front of the services that have the tag traefik.enable=true. It routes requests for the host name "web" to
# the service "web", and notices a planned stop before the copy stops. It needs tls.yml. See docs/guide/services.md.

entryPoints:
  web:
    address: ":80"
providers:
  providersThrottleDuration: 100ms
  consulCatalog:
    watch: true
    exposedByDefault: false
    endpoint:
      address: 127.0.0.1:8500
  file:
    filename: /etc/traefik/tls.yml
