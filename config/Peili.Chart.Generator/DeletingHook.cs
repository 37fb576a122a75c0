using System.Text.Json.Nodes;

namespace Peili.Chart.Generator;

/// <summary>A Job of Helm's that may delete and change RegistryMirrors, with rights of its own: the operator itself may not.</summary>
internal static class DeletingHook
{
    public const string IsHelm = "include \"peili.isHelm\" .";
    public const string JobCreatesMirrors = "include \"peili.jobCreatesMirrors\" .";
    public const string UpgradeNeedsJobs = "include \"peili.upgradeNeedsJobs\" .";

    private const int BeforeTheJob = -1;

    /// <summary>
    /// What <c>helm uninstall</c> does first: while the operator still runs, delete every RegistryMirror and wait until their nodes are as they were. It fails where that does not
    /// come about, and Helm removes nothing then.
    /// </summary>
    public static IReadOnlyList<JsonObject> Release(JsonObject deployment, TemplateText text)
    {
        string[] arguments = ["release", $"--timeout={text.Inline(".Values.uninstall.timeout")}", ReleaseOption(text)];
        var objects = Create(deployment, "release", "pre-delete", ["list", "delete"], arguments);

        // Where Helm keeps its records, by which the Job knows that Helm made it.
        return [.. objects, .. Rights(objects[0], "Role", "", ["secrets", "configmaps"], ["get", "list"])];
    }

    /// <summary>Prepares the RegistryMirrors for an upgrade. _mirrors.tpl has the reasons.</summary>
    public static IReadOnlyList<JsonObject> Prepare(JsonObject deployment, TemplateText text) =>
        Create(deployment, "prepare", "pre-upgrade", ["list", "patch"], [.. SyncCommand(text), "--prepare"]);

    /// <summary>Completes an upgrade, or creates the RegistryMirrors of the revision that installs their CRD.</summary>
    public static IReadOnlyList<JsonObject> Sync(JsonObject deployment, TemplateText text) => Create(
        deployment,
        "sync",
        text.Inline($"ternary \"post-upgrade\" \"post-install,post-upgrade,post-rollback\" (empty ({JobCreatesMirrors}))"),
        ["list", "create", "patch", "delete"],
        [.. SyncCommand(text), text.Item(JobCreatesMirrors, "--create")]);

    private static string[] SyncCommand(TemplateText text) =>
    [
        "sync",
        ReleaseOption(text),
        text.Inline("""include "peili.argument" (print "--registry-mirrors=" (include "peili.mirrorSpecs" .))"""),
        text.Inline("""include "peili.argument" (print "--metadata=" (include "peili.mirrorMetadata" .))"""),
    ];

    private static string ReleaseOption(TemplateText text) => $"--helm-release={text.Inline(".Release.Namespace")}/{text.Inline(".Release.Name")}";

    private static IReadOnlyList<JsonObject> Create(JsonObject deployment, string task, string hook, string[] verbs, string[] arguments)
    {
        var name = $"peili-{task}";
        var job = HookJob.Create(deployment, task, hook, name, arguments);
        var account = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ServiceAccount",
            ["metadata"] = HookJob.Metadata(name, hook, deployment["metadata"]!["namespace"], job["metadata"]!["labels"]!.AsObject(), BeforeTheJob),
        };
        return [account, .. Rights(account, "ClusterRole", "peili.dev", ["registrymirrors"], verbs), job];
    }

    /// <summary>A Role or ClusterRole, and what gives it to a ServiceAccount. Both are there as long as that.</summary>
    private static IEnumerable<JsonObject> Rights(JsonObject account, string kind, string group, string[] resources, string[] verbs)
    {
        var name = account["metadata"]!["name"]!;
        var metadata = account["metadata"]!.DeepClone().AsObject();
        if (kind == "ClusterRole")
        {
            metadata.Remove("namespace");
        }

        yield return new JsonObject
        {
            ["apiVersion"] = "rbac.authorization.k8s.io/v1",
            ["kind"] = kind,
            ["metadata"] = metadata,
            ["rules"] = new JsonArray(new JsonObject { ["apiGroups"] = new JsonArray(group), ["resources"] = Texts(resources), ["verbs"] = Texts(verbs) }),
        };
        yield return new JsonObject
        {
            ["apiVersion"] = "rbac.authorization.k8s.io/v1",
            ["kind"] = $"{kind}Binding",
            ["metadata"] = metadata.DeepClone(),
            ["roleRef"] = new JsonObject { ["apiGroup"] = "rbac.authorization.k8s.io", ["kind"] = kind, ["name"] = name.DeepClone() },
            ["subjects"] = new JsonArray(new JsonObject { ["kind"] = "ServiceAccount", ["name"] = name.DeepClone(), ["namespace"] = account["metadata"]!["namespace"]!.DeepClone() }),
        };
    }

    private static JsonArray Texts(string[] texts) => new([.. texts.Select(text => JsonValue.Create(text))]);
}
