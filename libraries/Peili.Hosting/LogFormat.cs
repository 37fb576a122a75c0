namespace Peili.Hosting;

/// <summary>The format of log lines.</summary>
public enum LogFormat
{
    /// <summary>Pairs of key and value, by <see cref="LogfmtFormatter"/>.</summary>
    Logfmt,

    /// <summary>One JSON object per line, by .NET's JSON console formatter.</summary>
    Json,
}
