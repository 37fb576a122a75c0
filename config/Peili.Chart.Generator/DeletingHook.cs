using System.Text.Json.Nodes;

namespace Peili.Chart.Generator;

/// <summary>A Job of Helm's that may delete and change RegistryMirrors, with rights of its own: the operator itself may not.</summary>
internal static class DeletingHook
{
    private const int BeforeTheJob = -1;

    /// <summary>
    /// What <c>helm uninstall</c> does first: while the operator still runs, delete every RegistryMirror and wait until their nodes are as they were. It fails where that does not
    /// come about, and Helm removes nothing then.
    /// </summary>
    public static IReadOnlyList<JsonObject> Release(JsonObject deployment, TemplateText text)
    {
        var objects = Create(deployment, "release", "pre-delete", ["list", "delete"], $"--timeout={text.Inline(".Values.uninstall.timeout")}", ReleaseOption(text));

        // Where Helm keeps its records, by which the Job knows that Helm made it.
        return [.. objects, .. Rights(objects[0], "Role", "", ["secrets", "configmaps"], ["get", "list"])];
    }

    /// <summary>
    /// Completes an upgrade, or a rollback to the revision whose hook created the RegistryMirrors: _helpers.tpl says why.
    /// </summary>
    public static IReadOnlyList<JsonObject> Sync(JsonObject deployment, TemplateText text) => Create(
        deployment,
        "sync",
        text.Inline("ternary \"post-upgrade\" \"post-rollback\" (empty (include \"peili.mirrorsAreHooks\" .))"),
        ["list", "create", "patch", "delete"],
        ReleaseOption(text),
        text.Inline("include \"peili.syncMirrors\" . | quote"),
        text.Item("include \"peili.mirrorsAreHooks\" .", "--rollback"));

    private static string ReleaseOption(TemplateText text) => $"--helm-release={text.Inline(".Release.Namespace")}/{text.Inline(".Release.Name")}";

    private static IReadOnlyList<JsonObject> Create(JsonObject deployment, string command, string hook, string[] verbs, params string[] arguments)
    {
        var name = $"peili-{command}";
        var job = HookJob.Create(deployment, command, hook, name, [command, .. arguments]);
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
