namespace Peili.TestSupport.Metrics;

/// <summary>An exemplar as it was scraped.</summary>
public sealed record ExpositionExemplar(IReadOnlyDictionary<string, string> Labels, double Value, double? Timestamp);
