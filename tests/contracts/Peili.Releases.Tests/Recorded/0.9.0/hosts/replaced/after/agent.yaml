mirror:
- url: https://10.0.0.10:5000
  registries: [docker.io, "10.0.0.10:5000"]
  headers: {authorization: Basic dXNlcjpwYXNz}
  override-path: true
  ca-pem: |
    -----BEGIN CERTIFICATE-----
    MIIBejCCAR+gAwIBAgIUdTNax40O+F2cXvDQ8p+QYaef+rkwCgYIKoZIzj0EAwIw
    ETEPMA0GA1UEAwwGbWlycm9yMCAXDTI2MTIxODE2MTcxMFoYDzIxMjYxMTI0MTYx
    NzEwWjARMQ8wDQYDVQQDDAZtaXJyb3IwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
    AASWknar1lcTCRL9D9RwVDb+qHXmoG8g9qyM/XgXXnO69pvoXwAsFMAlMpBGH63z
    cbasmGhpUFz9diYvoQbNWRoao1MwUTAdBgNVHQ4EFgQUUKiSfi4wgP66PVK9AeE8
    TBvYj64wHwYDVR0jBBgwFoAUUKiSfi4wgP66PVK9AeE8TBvYj64wDwYDVR0TAQH/
    BAUwAwEB/zAKBggqhkjOPQQDAgNJADBGAiEAih+1f5EM+/GUbBjoJd/mBb9RzZrk
    +bfl/67RB23+BesCIQC5BCyJbtLSxq6K3XY9xBcHScglj87kqcfpE04JlMZ/kw==
    -----END CERTIFICATE-----
