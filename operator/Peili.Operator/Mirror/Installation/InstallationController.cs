using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Installation;

/// <summary>
/// Keeps what all RegistryMirrors have in common: CA, keys, seeds, the agents' service and account, and Pod Security. Its one entity
/// is the operator's Namespace.
/// </summary>
internal sealed partial class InstallationController(
    ClusterCache cache,
    ClusterWriter writer,
    AppliedObjects applied,
    AgentReports reports,
    AgentAddresses addresses,
    RunningAgents running,
    OperatorCredentials credentials,
    EventRecorder events,
    OperatorOptions options,
    TimeProvider time,
    ILogger<InstallationController> logger) : IEntityController<ApiObject>
{
    private static readonly TimeSpan s_rotationPeriod = TimeSpan.FromDays(90);
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    /// <summary>Rotations and renewals of certificates are due by the calendar, which no timer follows across weeks.</summary>
    private static readonly TimeSpan s_expiryCheckInterval = TimeSpan.FromMinutes(10);

    private volatile bool _isRotating;

    /// <summary>True while a rotation is due or under way. Then each report of an agent, also a failed query, can end a step.</summary>
    public bool IsRotating => _isRotating;

    public async Task<ReconciliationResult<ApiObject>> ReconcileAsync(ApiObject ownNamespace, CancellationToken cancellationToken)
    {
        Exception? firstFailure = null;
        foreach (var step in StepsFor(ownNamespace))
        {
            try
            {
                await step(cancellationToken);
            }
            catch (Exception exception)
                when (exception is ApiException { IsTransient: false } or InvalidDataException or CryptographicException)
            {
                // The steps are independent. Only a server that is in trouble ends the reconcile.
                firstFailure ??= exception;
            }
        }

        return firstFailure is null
            ? ReconciliationResult<ApiObject>.Success(ownNamespace, s_expiryCheckInterval)
            : ReconciliationResult<ApiObject>.Failure(ownNamespace, firstFailure.Message, firstFailure);
    }

    /// <summary>Kubernetes has deleted everything in the Namespace.</summary>
    public Task<ReconciliationResult<ApiObject>> DeletedAsync(ApiObject ownNamespace, CancellationToken cancellationToken) =>
        Task.FromResult(ReconciliationResult<ApiObject>.Success(ownNamespace));

    private IEnumerable<Func<CancellationToken, Task>> StepsFor(ApiObject ownNamespace)
    {
        yield return KeepTrustAsync;
        yield return KeepMetricsTokenAsync;

        // A node that outlived its RegistryMirror is cleaned up by a pod, which needs the account.
        if (cache.Mirrors.Items.Count == 0 && cache.Nodes.Items.Values.All(node => node.Mirror is null))
        {
            yield break;
        }

        // The DaemonSets wait for the account, so what their pods need comes before it.
        yield return KeepSeedsAsync;
        yield return token => AdmitAgentsAsync(ownNamespace, token);
        yield return KeepServiceAccountAsync;
        yield return KeepServiceAsync;
        if (cache.Mirrors.Items.Values.Any(mirror => mirror.Spec.Metrics.Mode == MetricsMode.Node))
        {
            yield return KeepMetricsServiceAsync;
        }
        else if (cache.Mirrors.Items.Values.All(MirrorState.MayChange))
        {
            // The agents of a paused or invalid RegistryMirror keep their settings, and may still serve metrics.
            yield return DeleteMetricsServiceAsync;
        }
    }

    private Task<ApiObject> KeepServiceAccountAsync(CancellationToken cancellationToken) => applied.KeepAsync(
        Kinds.ServiceAccount, Manifest.Read("serviceaccount.yaml").Named(options.Namespace), cache.ServiceAccounts, cancellationToken);

    private Task<ApiObject> KeepServiceAsync(CancellationToken cancellationToken) =>
        applied.KeepAsync(Kinds.Service, Manifest.Read("service.yaml").Named(options.Namespace), cache.Services, cancellationToken);

    private Task<ApiObject> KeepMetricsServiceAsync(CancellationToken cancellationToken)
    {
        var service = Manifest.Read("metricsservice.yaml").Named(options.Namespace, null, ("app.kubernetes.io/component", "agent-metrics"));
        return applied.KeepAsync(Kinds.Service, service, cache.Services, cancellationToken);
    }

    private async Task DeleteMetricsServiceAsync(CancellationToken cancellationToken)
    {
        var key = new NamespacedName(options.Namespace, "peili-agent-metrics");
        if (cache.Services.Items.ContainsKey(key))
        {
            await writer.DeleteAsync(Kinds.Service, key, cancellationToken);
        }
    }

    /// <summary>Keeps CA and keys, gives the agents theirs, and rotates them.</summary>
    private async Task KeepTrustAsync(CancellationToken cancellationToken)
    {
        if (await TrustAsync(cancellationToken) is { } trust)
        {
            credentials.Follow(trust);
            await RotateAsync(trust, await KeepAgentSecretAsync(trust, cancellationToken), cancellationToken);
        }
    }

    private async Task<Trust?> TrustAsync(CancellationToken cancellationToken)
    {
        if (cache.Secrets.Items.GetValueOrDefault(new NamespacedName(options.Namespace, Trust.SecretName)) is { } secret)
        {
            var trust = Trust.Read(secret);
            credentials.IsAuthorityDamaged = trust is null;
            return trust ?? throw new InvalidDataException(
                $"Secret {secret.Key} lacks a valid ca.crt, ca.key or cluster.key. Restore it, or delete it to get a new CA");
        }

        LogNewAuthority();
        await writer.CreateAsync(Kinds.Secret, SecretOf(Trust.SecretName, Trust.Create(time.GetUtcNow()).ToData()), cancellationToken);

        // The informer brings it back, and with it this item.
        return null;
    }

    private async Task<AgentSecret> KeepAgentSecretAsync(Trust trust, CancellationToken cancellationToken)
    {
        var standing = cache.Secrets.Items.GetValueOrDefault(new NamespacedName(options.Namespace, AgentSecret.SecretName));
        var secret = AgentSecret.Of(trust, standing, time.GetUtcNow());
        await applied.KeepAsync(Kinds.Secret, SecretOf(AgentSecret.SecretName, secret.ToData()), cache.Secrets, cancellationToken);
        return secret;
    }

    /// <summary>A token that is there stays, whoever put it there.</summary>
    private async Task KeepMetricsTokenAsync(CancellationToken cancellationToken)
    {
        if (cache.Secrets.Items.GetValueOrDefault(new NamespacedName(options.Namespace, MetricsToken.SecretName)) is { } secret)
        {
            MetricsToken.Validate(secret);
            return;
        }

        try
        {
            await writer.CreateAsync(Kinds.Secret, SecretOf(MetricsToken.SecretName, MetricsToken.Create()), cancellationToken);
        }
        catch (ApiException exception) when (exception.IsAlreadyExists)
        {
            LogTokenExists();
        }
    }

    private async Task KeepSeedsAsync(CancellationToken cancellationToken)
    {
        var candidates = cache.Nodes.Items.Values.Select(node => (node, Address: addresses.Of(node)?.Address.ToString()))
            .Where(node => node.Address is not null);
        if (candidates.Where(candidate => running.Contains(candidate.node)).ToList() is [_, ..] withAgent)
        {
            candidates = withAgent;
        }

        var seeds = Seeds.Choose(candidates.Select(candidate => (candidate.node, candidate.Address!)), addresses.Seeds);
        var rendered = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ConfigMap",
            ["data"] = new JsonObject { ["seeds"] = string.Concat(seeds.Select(seed => seed + "\n")) },
        }.Named(options.Namespace, AgentAddresses.SeedsConfigMap);
        rendered["metadata"]!["annotations"] = new JsonObject { [AgentAddresses.SeedsAnnotation] = string.Join(' ', seeds) };
        await applied.KeepAsync(Kinds.ConfigMap, rendered, cache.ConfigMaps, cancellationToken);
    }

    /// <summary>Agents use the host's network and paths, which only the level privileged admits.</summary>
    private async Task AdmitAgentsAsync(ApiObject ours, CancellationToken cancellationToken)
    {
        if (cache.Mirrors.Items.Values.Any(mirror => mirror.Spec.PodSecurity == PodSecurityMode.Apply && MirrorState.MayChange(mirror))
            && ours.Metadata.Labels?.GetValueOrDefault(PodSecurity.Enforce) != PodSecurity.Privileged)
        {
            var labels = new JsonObject { [PodSecurity.Enforce] = PodSecurity.Privileged };
            await writer.ApplyAsync(
                Kinds.Namespace,
                new JsonObject { ["metadata"] = new JsonObject { ["name"] = options.Namespace, ["uid"] = ours.Metadata.Uid, ["labels"] = labels } },
                cancellationToken);
        }
    }

    /// <summary>Begins a rotation when it is time or asked for, and goes on with one when every agent has loaded what is there.</summary>
    private async Task RotateAsync(Trust trust, AgentSecret secret, CancellationToken cancellationToken)
    {
        var standing = cache.Secrets.Items[new NamespacedName(options.Namespace, Trust.SecretName)];
        var asked = standing.Metadata.Annotations?.GetValueOrDefault(Trust.RotateAnnotation) ?? "";
        var now = time.GetUtcNow();

        // Set before the reports are read, so that a later one causes another reconcile.
        _isRotating = trust.Step != RotationStep.None || asked != trust.Rotated || now - trust.Since >= s_rotationPeriod;
        if (!_isRotating)
        {
            return;
        }

        if (Waiting(secret, now) is { Count: > 0 } waiting)
        {
            LogWaiting(trust.Step, waiting[0], waiting.Count);
            return;
        }

        var next = trust.Advanced(now, asked);
        var written = SecretOf(Trust.SecretName, next.ToData());
        written["metadata"]!["resourceVersion"] = standing.Metadata.ResourceVersion;
        await writer.ApplyAsync(ResourceKinds.Any("", "v1", "secrets", "Secret", isNamespaced: true), written, cancellationToken);
        LogStep(trust.Step, next.Step);
        events.Record(
            Kinds.Secret,
            standing,
            isWarning: false,
            "Rotation",
            "Rotate",
            next.Step switch
            {
                RotationStep.Trust => "Created a new CA and a new key; agents start to trust them",
                RotationStep.Use => "All agents trust the new CA and have the new key; both are in use now",
                _ => "Removed the old CA and the old key",
            });
    }

    /// <summary>The nodes whose agents have not loaded the Secret yet. One that does not answer for long reads it when it comes back.</summary>
    private List<string> Waiting(AgentSecret secret, DateTimeOffset now) =>
    [
        .. cache.Nodes.Items.Values.Where(node => addresses.Of(node) is not null).Select(node => node.Name).Where(node => reports.Of(node) switch
        {
            null => true,
            { UnreachableSince: { } since } => now - since < s_patience,
            var report => !secret.IsLoadedBy(report.Reply?.Loaded),
        }),
    ];

    private JsonObject SecretOf(string name, JsonObject data) =>
        new JsonObject { ["apiVersion"] = "v1", ["kind"] = "Secret", ["type"] = "Opaque", ["data"] = data }.Named(options.Namespace, name);

    [LoggerMessage(EventId = 300, Level = LogLevel.Information, Message = "Creating a certificate authority")]
    private partial void LogNewAuthority();

    [LoggerMessage(EventId = 303, Level = LogLevel.Debug, Message = "The metrics token exists already")]
    private partial void LogTokenExists();

    [LoggerMessage(EventId = 301, Level = LogLevel.Information, Message = "Rotation step changed from {Before} to {After}")]
    private partial void LogStep(RotationStep before, RotationStep after);

    [LoggerMessage(EventId = 302, Level = LogLevel.Debug, Message = "Rotation step {Step} waits for {Node} ({Count} nodes in all)")]
    private partial void LogWaiting(RotationStep step, string node, int count);
}
