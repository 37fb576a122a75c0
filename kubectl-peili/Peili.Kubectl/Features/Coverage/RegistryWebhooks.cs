using System.Net;
using System.Text.Json;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>
/// Finds the admission webhooks that may refuse pods in an outage. Signature checks ask the registry from their own pods, past
/// containerd's mirrors. A webhook's configuration does not say what it does, so its name decides.
/// </summary>
internal static class RegistryWebhooks
{
    private static readonly string[] s_kinds = ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"];

    private static readonly string[] s_words =
    [
        "sigstore", "cosign", "policy-controller", "kyverno", "ratify", "connaisseur", "portieris", "kritis", "notation", "notary",
        "digester", "signature", "verif", "image",
    ];

    public static async Task<(IReadOnlyList<string> Warnings, IReadOnlyList<string> Notes)> ReadAsync(
        ApiClient client, CancellationToken cancellationToken)
    {
        var strict = new List<(string Name, bool IsKnown)>();
        foreach (var name in s_kinds)
        {
            var kind = ResourceKinds.Any("admissionregistration.k8s.io", "v1", $"{name.ToLowerInvariant()}s", name, isNamespaced: false);
            try
            {
                strict.AddRange(
                    from item in (await client.ListAsync(kind, new ListOptions(), cancellationToken)).Items
                    where item.Field("webhooks").ValueKind == JsonValueKind.Array
                    from webhook in item.Field("webhooks").EnumerateArray()
                    where webhook.Text("failurePolicy") != "Ignore" && webhook.Items("rules").Any(MatchesNewPods)
                    let service = webhook.Field("clientConfig").Field("service").Text("name")
                    let names = $"{item.Metadata.Name} {webhook.Text("name")} {service}"
                    select (webhook.Text("name") ?? "", s_words.Any(word => names.Contains(word, StringComparison.OrdinalIgnoreCase))));
            }
            catch (ApiException exception) when (exception.StatusCode == HttpStatusCode.Forbidden)
            {
                return ([], ["You may not list admission webhooks. One that checks signatures would refuse new pods in an outage."]);
            }
        }

        var byKnown = strict.Distinct().ToLookup(webhook => webhook.IsKnown, webhook => webhook.Name);
        return (
            NameList.Note(
                "These admission webhooks may ask registries themselves, as for signatures. Then they refuse new pods in an outage, "
                + "whatever the verdict. Test them without the registry, or let them fail open",
                byKnown[true]),
            NameList.Note("These admission webhooks can refuse pods, and are assumed to need no registry", byKnown[false]));
    }

    private static bool MatchesNewPods(JsonElement rule)
    {
        return Has("operations", "CREATE") && Has("apiGroups", "") && Has("resources", "pods");

        bool Has(string field, string value) =>
            rule.Items(field).Any(item => item.GetString() is var text && (text == value || text is "*" or "*/*"));
    }
}
