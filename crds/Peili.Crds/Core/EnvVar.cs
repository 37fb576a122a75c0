using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>An environment variable, as in the EnvVar of a container.</summary>
[Rule("!self.name.startsWith('PEILI_') || self.name == '" + LogFormat + "'", Messages.NoPeiliVariables)]
[Rule("self.name != '" + LogFormat + "' || !has(self.value) || self.value.matches(r'" + Patterns.LogFormat + "')", Messages.LogFormat)]
[Rule("!(has(self.value) && self.value != '' && has(self.valueFrom))", Messages.ValueOrSource)]
public sealed record EnvVar
{
    /// <summary>The only option of the agent that a variable may set. The operator depends on the values of the others.</summary>
    internal const string LogFormat = "PEILI_LOG_FORMAT";

    /// <summary>
    /// Name of the variable, such as <c>HTTPS_PROXY</c>. Names that begin with PEILI_ are reserved, except PEILI_LOG_FORMAT, which is
    /// json or logfmt. At most 256 characters.
    /// </summary>
    [Length(256, Min = 1)]
    [Pattern(Patterns.EnvironmentName, Patterns.EnvironmentNameMessage)]
    public required string Name { get; init; }

    /// <summary>Value of the variable. Defaults to an empty string. At most 4096 characters.</summary>
    [Length(4096)]
    public string? Value { get; init; }

    /// <summary>Source of the value. Cannot be used together with value.</summary>
    public EnvVarSource? ValueFrom { get; init; }
}
