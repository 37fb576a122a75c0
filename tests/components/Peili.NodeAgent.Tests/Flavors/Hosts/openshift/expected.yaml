flavor: openshift
verdict: Unsupported
findings: [RuntimeNotContainerd]
remedy: ImageDigestMirrorSet
