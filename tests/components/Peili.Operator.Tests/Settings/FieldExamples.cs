namespace Peili.Operator.Tests.Settings;

/// <summary>Partial specs that are set and reverted. A new field needs one, unless <see cref="SpecSchema"/> derives it.</summary>
internal static class FieldExamples
{
    private const string Digest = "sha256:1111111111111111111111111111111111111111111111111111111111111111";

    public static string[] OfRegistryMirror { get; } =
    [
        """{"registries":["docker.io"]}""",
        """{"filters":["app"]}""",
        """{"publicImages":["docker.io/library"]}""",
        """{"publicImages":["docker.io/library"],"privateImages":"Refuse"}""",
        """{"upstream":{"silenceTimeout":"5s"}}""",
        """{"upstream":{"nodeCredentials":["registry.test"]}}""",
        """{"upstream":{"reportPulls":["registry.test"]}}""",
        """
        {"additionalMirrors":[{"url":"https://cache.test/v2/hub","overridePath":true,"registries":["docker.io"],
          "caSecretRef":{"name":"login"},"headersSecretRef":{"name":"login"},"credentialsSecretRef":{"name":"login"}}]}
        """,
        """{"nodeSelector":{"pool":"one"}}""",
        """{"nodeSelectorExpressions":[{"key":"pool","operator":"In","values":["none"]}]}""",
        """{"priority":-10}""",
        """{"tolerations":[{"key":"team","operator":"Equal","value":"a","effect":"NoExecute","tolerationSeconds":60}]}""",
        """{"agent":{"image":"registry.test/agent:1"}}""",
        """{"agent":{"resources":{"limits":{"cpu":"2"},"requests":{"ephemeral-storage":"1Mi"}}}}""",
        """
        {"agent":{"env":[{"name":"PEILI_LOG_FORMAT","value":"json"},
          {"name":"A","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"spec.nodeName"}}},
          {"name":"B","valueFrom":{"resourceFieldRef":{"containerName":"agent","resource":"limits.memory","divisor":"1Mi"}}},
          {"name":"C","valueFrom":{"configMapKeyRef":{"name":"proxy","key":"url","optional":true}}},
          {"name":"D","valueFrom":{"secretKeyRef":{"name":"login","key":"password","optional":true}}}]}}
        """,
        """{"agent":{"priorityClassName":"system-cluster-critical"}}""",
        """{"agent":{"imagePullSecrets":[{"name":"login"}]}}""",
        """{"agent":{"labels":{"team":"a"}}}""",
        """{"agent":{"annotations":{"team":"a"}}}""",
        """{"ports":{"registry":28950}}""",
        """{"ports":{"peer":28951}}""",
        """{"ports":{"ops":28952}}""",
        """{"ports":{"metrics":28953}}""",
        """{"ports":{"metrics":28953},"metrics":{"mode":"Node"}}""",
        """{"containerd":{"socketPath":"/other/run/containerd.sock"}}""",
        """{"containerd":{"contentPath":"/other/content"}}""",
        """{"containerd":{"hostsPath":"/other/certs.d"}}""",
        """{"containerd":{"configPath":"/other/config.toml"}}""",
        """{"keepLayers":{"maxPercent":20}}""",
        """{"keepLayers":{"releasePercent":60}}""",
        """{"loadedImages":{"prefixes":["registry.test"]}}""",
        """{"loadedImages":{"maxSize":"1"}}""",
        """{"loadedImages":{"drainTimeout":"0s"}}""",
        """{"relay":{"wait":"1s"}}""",
        """{"relay":{"minRate":"1Mi"}}""",
        """{"uploads":{"rate":"100M"}}""",
        """{"uploads":{"concurrent":4}}""",
        """{"bootstrap":{"port":28954}}""",
        """{"bootstrap":{"rate":"10M"}}""",
        $$$"""{"bootstrap":{"sandboxImage":"registry.test/pause@{{{Digest}}}"}}""",
        $$$"""
        {"agent":{"image":"registry.test/agent@{{{Digest}}}"},
         "bootstrap":{"address":"peers.test","port":28954,"rate":"10M","sandboxImage":"registry.test/pause@{{{Digest}}}"}}
        """,
        """{"updateStrategy":{"maxUnavailable":2}}""",
    ];

    public static string[] OfImageSet { get; } =
    [
        """{"images":["registry.test/other:1"]}""",
        """
        {"workloads":{"kinds":["Deployment"],"namespaces":["default"],"matchLabels":{"app":"web"},
          "matchExpressions":[{"key":"app","operator":"In","values":["web"]}]}}
        """,
        """{"nodeSelector":{"pool":"one"}}""",
        """{"nodeSelectorExpressions":[{"key":"pool","operator":"In","values":["one"]}]}""",
        """{"nodeExpressions":[{"key":"pool","operator":"In","values":["one"]}]}""",
        """{"copies":1}""",
        """{"imagePullSecrets":[{"name":"login"}]}""",

        // These fields apply to pulls, so each comes with an image that the nodes lack.
        """{"images":["registry.test/missing:1"],"resources":{"limits":{"memory":"48Mi"},"requests":{"cpu":"1m"}}}""",
        """{"images":["registry.test/missing:2"],"parallelism":1}""",
        """{"checkInterval":"2h"}""",
        """{"startupWait":"1m"}""",
    ];

    /// <summary>The changes that show in no object of <see cref="SettingsScene"/>. Every other one must.</summary>
    public static string[] WithoutVisibleEffect { get; } =
    [
        // Other names of the default.
        """{"relay":{"mode":"Enabled"}}""",
        """{"containerd":{"remediation":"Disabled"}}""",

        // The namespace keeps its Pod Security label: running agents need it.
        """{"podSecurity":"Report"}""",

        // These apply to nodes that join. A startup taint that was removed never returns.
        """{"startupTaint":"Ignore"}""",
        """{"startupWait":"1m"}""",
        """{"agent":{"imageDelivery":"OnPullFailure"}}""",

        // These apply to later pulls.
        """{"allowUnverified":true}""",
        """{"movedTags":"Ignore"}""",
        """{"checkInterval":"2h"}""",
    ];
}
