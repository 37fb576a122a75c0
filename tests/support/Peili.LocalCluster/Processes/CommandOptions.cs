namespace Peili.LocalCluster.Processes;

/// <summary>How <see cref="Command"/> starts a program.</summary>
public sealed record CommandOptions
{
    /// <summary>Variables to add to those of this process.</summary>
    public IEnumerable<KeyValuePair<string, string>>? Environment { get; init; }

    /// <summary>Variables of this process that the program does not get.</summary>
    public IEnumerable<string> RemovedVariables { get; init; } = [];

    /// <summary>Null for that of this process.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>The program writes to this process's standard output. Set it if nobody reads the pipe, which would fill up.</summary>
    public bool InheritsOutput { get; init; }

    /// <summary>The same for standard error.</summary>
    public bool InheritsError { get; init; }
}
