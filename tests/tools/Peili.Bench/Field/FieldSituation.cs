namespace Peili.Bench.Field;

/// <summary>The state of the cluster before the pulls of a row.</summary>
internal enum FieldSituation
{
    /// <summary>One node holds the images, and the others pull them.</summary>
    Warm,

    /// <summary>No node holds the images, and all pull them.</summary>
    Cold,

    /// <summary>As <see cref="Warm"/>, but the registry answers 500.</summary>
    Outage,
}
