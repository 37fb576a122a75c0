using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Common;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>Writes the two PodDisruptionBudgets of the guard pods. Each exists only while a pod has its rule.</summary>
internal sealed class GuardBudgets(ApiClient client, ClusterCache cache, ClusterWriter writer, OperatorOptions options, TimeProvider time)
{
    /// <summary>The budgets are read, not watched, so that a cluster without loaded images needs no right to them.</summary>
    private static readonly TimeSpan s_readInterval = TimeSpan.FromSeconds(30);

    private static readonly DrainRule[] s_rules = [DrainRule.Blocked, DrainRule.OneAtATime];

    /// <summary>The <c>minAvailable</c> of each budget that exists.</summary>
    private readonly Dictionary<DrainRule, int> _current = [];

    private ResourceKind<ApiObject> _kind = ResourceKinds.Any("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget", true);
    private DateTimeOffset _readAt = DateTimeOffset.MinValue;

    public bool Exist => _current.Count > 0;

    public static string NameOf(DrainRule rule) => rule == DrainRule.Blocked ? "peili-last-copies" : "peili-copies";

    /// <summary>Creates and raises budgets. Call it before pods get their rules, or an added pod would allow one more eviction.</summary>
    /// <param name="guards">The rule of each running guard.</param>
    /// <param name="cancellationToken">Cancels the requests.</param>
    public async Task RaiseAsync(IReadOnlyList<DrainRule> guards, CancellationToken cancellationToken)
    {
        await ReadIfOutdatedAsync(cancellationToken);
        foreach (var rule in s_rules)
        {
            if (MinAvailableOf(rule, guards) is { } wanted && wanted > _current.GetValueOrDefault(rule, -1))
            {
                await ApplyAsync(rule, wanted, cancellationToken);
            }
        }
    }

    /// <summary>Lowers and deletes budgets. Call it after pods have lost their rules.</summary>
    /// <param name="guards">The rule of each running guard.</param>
    /// <param name="cancellationToken">Cancels the requests.</param>
    public async Task LowerAsync(IReadOnlyList<DrainRule> guards, CancellationToken cancellationToken)
    {
        foreach (var (rule, current) in _current.ToList())
        {
            if (MinAvailableOf(rule, guards) is not { } wanted)
            {
                await writer.DeleteAsync(_kind, new NamespacedName(options.Namespace, NameOf(rule)), cancellationToken);
                _current.Remove(rule);
            }
            else if (wanted < current)
            {
                await ApplyAsync(rule, wanted, cancellationToken);
            }
        }
    }

    /// <summary>Returns null if no guard has the rule. <c>maxUnavailable</c> would need pods whose controller has a scale.</summary>
    private static int? MinAvailableOf(DrainRule rule, IReadOnlyList<DrainRule> guards)
    {
        var count = guards.Count(other => other == rule);
        if (count == 0)
        {
            return null;
        }

        return rule == DrainRule.Blocked ? count : count - 1;
    }

    private async Task ReadIfOutdatedAsync(CancellationToken cancellationToken)
    {
        if (time.GetUtcNow() - _readAt < s_readInterval)
        {
            return;
        }

        var budgets = await ListAsync(cancellationToken);
        _current.Clear();
        foreach (var rule in s_rules)
        {
            var minAvailable = budgets.FirstOrDefault(budget => budget.Key.Name == NameOf(rule))?.Field("spec").Field("minAvailable");
            if (minAvailable is { ValueKind: JsonValueKind.Number } number)
            {
                _current[rule] = number.GetInt32();
            }
        }

        _readAt = time.GetUtcNow();
    }

    private async Task<IReadOnlyList<ApiObject>> ListAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await client.ListAsync(_kind, new ListOptions { Namespace = options.Namespace }, cancellationToken)).Items;
        }
        catch (ApiException exception) when (exception.IsNotFound && _kind.Version == "v1")
        {
            // Kubernetes 1.20.
            _kind = _kind with { Version = "v1beta1" };
            return await ListAsync(cancellationToken);
        }
    }

    private async Task ApplyAsync(DrainRule rule, int minAvailable, CancellationToken cancellationToken)
    {
        var budget = new JsonObject { ["apiVersion"] = _kind.ApiVersion, ["kind"] = _kind.Kind }
            .Named(options.Namespace, NameOf(rule), ("app.kubernetes.io/name", GuardPod.Name));
        budget["metadata"]!["ownerReferences"] = new JsonArray([.. cache.Mirrors.Items.Values.Select(GuardPod.ReferenceTo)]);
        budget["spec"] = new JsonObject
        {
            ["minAvailable"] = minAvailable,
            ["selector"] = new JsonObject { ["matchLabels"] = new JsonObject { [GuardPod.RuleLabel] = rule.ToString() } },
        };
        await writer.ApplyAsync(_kind, budget, cancellationToken);
        _current[rule] = minAvailable;
    }
}
