using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>
/// The labels of <c>install --pod-label</c>. An annotation of the operator's ServiceAccount keeps them for later runs, and for the pods
/// that <c>uninstall</c> starts after it has deleted the operator.
/// </summary>
internal sealed class PodLabels
{
    private const string Annotation = "peili.dev/pod-labels";

    private readonly IReadOnlyDictionary<string, string> _installed;
    private readonly IReadOnlyDictionary<string, string>? _requested;

    private PodLabels(IReadOnlyDictionary<string, string> installed, IReadOnlyDictionary<string, string>? requested)
    {
        _installed = installed;
        _requested = requested;
    }

    /// <summary>The labels that every pod gets.</summary>
    public IReadOnlyDictionary<string, string> Current => _requested ?? _installed;

    /// <summary>True if this run sets the labels, instead of keeping them.</summary>
    public bool AreRequested => _requested is not null;

    /// <param name="client">Reads the labels of the last run.</param>
    /// <param name="manifests">The objects of the installation.</param>
    /// <param name="requested">The labels that replace them; null for none.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public static async Task<PodLabels> ReadAsync(
        ApiClient client, IReadOnlyList<Manifest> manifests, IReadOnlyDictionary<string, string>? requested,
        CancellationToken cancellationToken)
    {
        var account = AccountOf(manifests);
        var existing = await client.GetAsync(account.Kind, account.Key, cancellationToken);
        var text = existing?.Metadata.Annotations?.GetValueOrDefault(Annotation) ?? "";
        return new PodLabels(Parse(text.Split(',')), requested);
    }

    /// <summary>Reads entries of the form KEY=VALUE, and skips empty ones. The last value of a key counts.</summary>
    public static Dictionary<string, string> Parse(IEnumerable<string> entries)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var parts in entries.Where(entry => entry.Length > 0).Select(entry => entry.Split('=', 2)))
        {
            labels[parts[0]] = parts.ElementAtOrDefault(1) ?? "";
        }

        return labels;
    }

    /// <summary>Puts the labels on the operator's pods. Its own labels take precedence, because selectors need them.</summary>
    public void Apply(IReadOnlyList<Manifest> manifests)
    {
        if (Current.Count == 0)
        {
            return;
        }

        var metadata = AccountOf(manifests).Json["metadata"]!;
        metadata["annotations"] ??= new JsonObject();
        metadata["annotations"]![Annotation] = string.Join(',', Current.Select(label => $"{label.Key}={label.Value}"));
        var labels = Manifests.OperatorPodOf(manifests).Parent!["metadata"]!["labels"]!;
        foreach (var (key, value) in Current)
        {
            labels[key] ??= value;
        }
    }

    /// <summary>Returns an agent's settings with the labels. Every other pod on its node takes its labels from there.</summary>
    public AgentSpec AddTo(AgentSpec agent) =>
        agent with { Labels = Current.UnionBy(agent.Labels, label => label.Key, StringComparer.Ordinal).ToDictionary() };

    /// <summary>Returns the merge patch of <c>spec.agent</c>. It removes only labels that an earlier run has set.</summary>
    public JsonObject ToAgentPatch()
    {
        var keys = _installed.Keys.Union(Current.Keys, StringComparer.Ordinal);
        var labels = keys.Select(key => KeyValuePair.Create(key, (JsonNode?)Current.GetValueOrDefault(key)));
        return new JsonObject { ["labels"] = new JsonObject(labels) };
    }

    private static Manifest AccountOf(IEnumerable<Manifest> manifests) =>
        manifests.Single(manifest => manifest.Kind.Kind == "ServiceAccount");
}
