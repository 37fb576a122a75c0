using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Peili.Hosting;
using Peili.Operator.Cluster.Resources;

namespace Peili.Operator.Mirror.Installation;

/// <summary>The Secret with the bearer token of every metrics listener. Who scrapes refers to it; whoever puts another token there replaces it.</summary>
internal static class MetricsToken
{
    public const string SecretName = "peili-metrics";
    public const string Key = "token";

    /// <summary>The Secret's data with a new token.</summary>
    public static JsonObject Create() => new() { [Key] = Trust.Base64(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32))) };

    /// <exception cref="InvalidDataException">The Secret has no usable token.</exception>
    public static void Validate(Secret secret)
    {
        try
        {
            BearerTokens.Parse(secret.Text(Key) ?? "");
        }
        catch (FormatException exception)
        {
            throw new InvalidDataException(
                $"Secret {secret.Key} has no usable token: {exception.Message}. Delete it to get a new one", exception);
        }
    }
}
