# Give Traefik any default certificate, even if you do not use TLS. Without one, Traefik generates a new key at every
# configuration change. On a busy machine, this can delay the change until after the copy has stopped.

tls:
  stores:
    default:
      defaultCertificate:
        certFile: /etc/traefik/cert.pem
        keyFile: /etc/traefik/key.pem
