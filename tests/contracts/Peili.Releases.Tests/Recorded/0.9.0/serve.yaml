# Every option of `serve` but --config and --insecure. {...} is what the test has.
node-name: node-1
zone: rack-1
containerd-socket: "{containerd}"
containerd-namespace: k8s.io
content-path: "{content}"
flavor: kubeadm
containerd-config: "{folder}/config.toml"
registry-address: "{registry}"
peer-address: "{peer}"
advertise-address: "{peer}"
ops-address: "{ops}"
seed:
- "{peer}"
seed-file: "{folder}/seeds"
registry:
- docker.io
- quay.io
filter:
- ^quay\.io/secret/
- :nightly$
resolve-tags: Never
private-images: Refuse
public-image:
- docker.io/library
- registry.k8s.io
registry-auth: header
cluster-key-file: "{folder}/keys"
tls-ca: "{folder}/ca.crt"
tls-cert: "{folder}/tls.crt"
tls-key: "{folder}/tls.key"
state-path: "{folder}/state"
hosts-dir: "{folder}/certs.d"
mirror:
- http://10.0.0.10:5000
registries-yaml: "{folder}/registries.yaml"
replace-existing: true
no-upstream: false
log-level: Warning
relay: on
relay-wait: 500ms
relay-min-rate: 1M
upload-rate: 100Mi
uploads: 8
metrics-address: "{metrics}"
metrics-token-file: "{folder}/token"
metrics-tls-cert: "{folder}/tls.crt"
metrics-tls-key: "{folder}/tls.key"
otlp-endpoint: http://{ops}
log-format: json
inspect: false
keep-layers: on
keep-layers-max-percent: 15
keep-layers-release-percent: 75
bootstrap-image:
- quay.io/team/pause@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
bootstrap-address: 127.0.0.1:0
bootstrap-rate: 10M
node-credentials:
- registry.example/team
pull-credentials: Ignore
report-pulls:
- quay.io/team
silence-timeout: 10s
