namespace Peili.Delivery;

/// <summary>An image cannot be copied to or from a node. The message has the cause, and the remedy if there is one.</summary>
internal sealed class DeliveryException(string message, Exception? innerException = null) : IOException(message, innerException)
{
    /// <summary>True if a policy of the cluster is the cause, so that other nodes would fail too.</summary>
    public bool IsPolicy { get; init; }
}
