flavor: gke
containerd: 2.0.7
verdict: NeedsConfiguration
findings: [ConfigPathUnset, LegacyMirrors]
remedy: gcloud container node-pools update
