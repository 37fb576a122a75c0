using Microsoft.AspNetCore.Connections.Features;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi.Clients;

/// <summary>Admits the clients of the registry listener: those with the secret, and containerd if a platform's entry lacks it.</summary>
internal sealed class RegistryGate(RegistryAccess access, PlatformEntries entries, ContainerdCgroup cgroup)
{
    private static readonly object s_isContainerd = new();

    private long _refusals;

    /// <summary>Requests refused since the start.</summary>
    public long Refusals => Interlocked.Read(ref _refusals);

    /// <summary>True if containerd too needs the secret now.</summary>
    public bool RequiresSecret => access.Clients switch
    {
        RegistryClients.WithSecret => true,
        RegistryClients.WithSecretOrContainerd => !entries.Exist(),
        _ => false,
    };

    /// <summary>True if other processes are refused although containerd needs no secret; null until a client has come without it.</summary>
    public bool? ChecksCgroup => RequiresSecret ? null : cgroup.Last?.IsSelective;

    public async ValueTask<bool> AdmitsAsync(HttpContext http) => access.Clients == RegistryClients.All
        || access.HasSecret(http.Request)
        || (access.Clients == RegistryClients.WithSecretOrContainerd && await MayBeContainerdAsync(http));

    /// <summary>Returns the error for a client that is not admitted.</summary>
    public RegistryError Refuse(HttpContext http)
    {
        // Clients with the password also begin with such a request, to learn how to log in.
        var isPing = http.Request.Path.Value is "/v2/" or "/v2";
        if (!isPing)
        {
            Interlocked.Increment(ref _refusals);
        }

        // A challenge would fetch the password of the registry to which nerdctl logs in through a platform's entry.
        var isLogin = isPing && RegistryAccess.IsLoginToRegistry(http.Request) && !RequiresSecret;
        if (isLogin || !RegistryAccess.MayAskForPassword(http.Request))
        {
            return RegistryError.NotFound("this mirror serves only the containerd of this node (--registry-auth)");
        }

        http.Response.Headers.WWWAuthenticate = "Basic realm=\"peili-agent\"";
        return RegistryError.Unauthorized();
    }

    private async ValueTask<bool> MayBeContainerdAsync(HttpContext http)
    {
        var connection = http.Features.Get<IConnectionItemsFeature>()!.Items;
        if (connection.ContainsKey(s_isContainerd))
        {
            return true;
        }

        if (!entries.Exist())
        {
            return false;
        }

        var rule = await cgroup.FindAsync(http.RequestAborted);
        if (!rule.Admits(SocketCgroups.OfClient(http.Connection)))
        {
            return false;
        }

        // A client that came while the cgroup was unknown must not stay admitted.
        if (rule.Cgroup is not null)
        {
            connection[s_isContainerd] = null;
        }

        return true;
    }
}
