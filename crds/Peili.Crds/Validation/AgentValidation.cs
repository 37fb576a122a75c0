using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>The rules under <c>spec.agent</c>.</summary>
internal static class AgentValidation
{
    private const string Path = "spec.agent";

    public static void Check(FieldCheck check, AgentSpec agent)
    {
        check.MatchesIfAny($"{Path}.image", agent.Image, Patterns.ImageReference, Patterns.ImageReferenceMessage);
        CheckQuantities(check, "limits", agent.Resources.Limits);
        CheckQuantities(check, "requests", agent.Resources.Requests);
        FieldCheck.Each($"{Path}.env", agent.Env, (path, variable) => Check(check, path, variable));
        check.MatchesIfAny($"{Path}.priorityClassName", agent.PriorityClassName, Patterns.ObjectName, Patterns.ObjectNameMessage);
        FieldCheck.Each($"{Path}.imagePullSecrets", agent.ImagePullSecrets, (path, secret) => check.Matches($"{path}.name", secret.Name, Patterns.ObjectName, Patterns.ObjectNameMessage));
        check.AreLabelKeys($"{Path}.labels", agent.Labels.Keys);
        check.AreLabelKeys($"{Path}.annotations", agent.Annotations.Keys);
        foreach (var (name, value) in agent.Labels)
        {
            check.Matches($"{Path}.labels.{name}", value, Patterns.LabelValue, Patterns.LabelValueMessage);
        }
    }

    private static void CheckQuantities(FieldCheck check, string field, IReadOnlyDictionary<string, string>? quantities)
    {
        foreach (var (resource, quantity) in quantities ?? new Dictionary<string, string>())
        {
            check.Matches($"{Path}.resources.{field}.{resource}", quantity, Patterns.Quantity, Patterns.QuantityMessage);
        }
    }

    private static void Check(FieldCheck check, string path, EnvVar variable)
    {
        check.Matches($"{path}.name", variable.Name, Patterns.EnvironmentName, Patterns.EnvironmentNameMessage);
        var isLogFormat = variable.Name == EnvVar.LogFormat;
        check.Holds(path, isLogFormat || !variable.Name.StartsWith("PEILI_", StringComparison.Ordinal), Messages.NoPeiliVariables);
        check.Holds(path, !isLogFormat || FieldCheck.Matches(Patterns.LogFormat, variable.Value ?? ""), Messages.LogFormat);
        check.Holds(path, string.IsNullOrEmpty(variable.Value) || variable.ValueFrom is null, Messages.ValueOrSource);
        if (variable.ValueFrom is not { } source)
        {
            return;
        }

        check.Holds(
            $"{path}.valueFrom",
            new object?[] { source.FieldRef, source.ResourceFieldRef, source.ConfigMapKeyRef, source.SecretKeyRef }.Count(given => given is not null) == 1,
            Messages.OneSource);
        check.MatchesIfAny($"{path}.valueFrom.resourceFieldRef.divisor", source.ResourceFieldRef?.Divisor, Patterns.Quantity, Patterns.QuantityMessage);
        check.MatchesIfAny($"{path}.valueFrom.configMapKeyRef.name", source.ConfigMapKeyRef?.Name, Patterns.ObjectName, Patterns.ObjectNameMessage);
        check.MatchesIfAny($"{path}.valueFrom.secretKeyRef.name", source.SecretKeyRef?.Name, Patterns.ObjectName, Patterns.ObjectNameMessage);
    }
}
