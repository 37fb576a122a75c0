using System.Security.Cryptography;
using System.Text;
using Peili.Containerd.Api.Cri;

namespace Peili.Containerd.Cri;

/// <summary>The credentials of one pull. Not a record, so that no generated <c>ToString</c> can print the secret.</summary>
public sealed class PullCredentials
{
    /// <summary>A shorter secret may be a word of the error, and the gap would give it away.</summary>
    private const int MinRedactedLength = 12;

    private static readonly byte[] s_fingerprintKey = RandomNumberGenerator.GetBytes(32);

    private PullCredentials(string userName, string secret, Guid fingerprint)
    {
        UserName = userName;
        Secret = secret;
        Fingerprint = fingerprint;
    }

    /// <summary>A pull that names none. containerd then adds those of its own configuration, if it has any.</summary>
    public static PullCredentials None { get; } = new(string.Empty, string.Empty, Guid.Empty);

    /// <summary>A pull that has none, and gets none from containerd's configuration.</summary>
    public static PullCredentials Anonymous { get; } = new(string.Empty, string.Empty, Guid.AllBitsSet);

    /// <summary>The user name; empty if <see cref="Secret"/> is an identity token.</summary>
    public string UserName { get; }

    /// <summary>The password or the identity token.</summary>
    public string Secret { get; }

    /// <summary>Identifies these credentials within this process, so that caches need not hold them.</summary>
    public Guid Fingerprint { get; }

    /// <summary>False for <see cref="None"/> and <see cref="Anonymous"/>.</summary>
    public bool HasSecret => Secret.Length > 0;

    /// <summary>Creates credentials. Without a secret containerd ignores the user name, and so does this method.</summary>
    public static PullCredentials Of(string userName, string secret)
    {
        ArgumentNullException.ThrowIfNull(userName);
        if (string.IsNullOrEmpty(secret))
        {
            return None;
        }

        var hash = HMACSHA256.HashData(s_fingerprintKey, Encoding.UTF8.GetBytes($"{userName.Length}:{userName}:{secret}"));
        return new PullCredentials(userName, secret, new Guid(hash.AsSpan(0, 16)));
    }

    /// <summary>Removes the secret from an error, into which a registry may have copied the request.</summary>
    public string Redact(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (Secret.Length < MinRedactedLength)
        {
            return text;
        }

        string[] spellings = [Secret, Uri.EscapeDataString(Secret), ToBasic()];
        return spellings.Aggregate(text, (rest, spelling) => rest.Replace(spelling, "***", StringComparison.Ordinal));
    }

    /// <summary>Returns the parameter of HTTP's basic authentication.</summary>
    public string ToBasic() => Convert.ToBase64String(Encoding.UTF8.GetBytes($"{UserName}:{Secret}"));

    /// <summary>containerd adds its own credentials only if the field is absent, and not if it is empty.</summary>
    internal AuthConfig? ToAuthConfig()
    {
        if (this == None)
        {
            return null;
        }

        return UserName.Length > 0 ? new AuthConfig { Username = UserName, Password = Secret } : new AuthConfig { IdentityToken = Secret };
    }
}
