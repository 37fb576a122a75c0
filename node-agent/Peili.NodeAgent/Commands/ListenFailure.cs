using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Commands;

/// <summary>Explains why the agent cannot listen, and names the setting of that port.</summary>
internal static class ListenFailure
{
    /// <summary>Returns null for any other failure.</summary>
    public static string? Describe(Exception exception, AgentOptions options)
    {
        (string Name, IPEndPoint? Address)[] listeners =
        [
            ("registry", options.RegistryAddress), ("peer", options.PeerAddress),
            ("ops", options.OperationsAddress), ("metrics", options.MetricsAddress),
        ];
        var tools = FlavorCatalog.BuiltIn.GetOrUnknown(options.Flavor).Tools;
        if (exception is SocketException socket)
        {
            var addresses = string.Join(", ", listeners.Select(listener => listener.Address).OfType<IPEndPoint>());
            return $"cannot listen on {addresses}: {socket.Message}. {Advise(socket.SocketErrorCode, listener: null, tools)}";
        }

        if (exception.InnerException is not AddressInUseException)
        {
            return null;
        }

        // Kestrel names the address only in its message.
        var taken = Array.Find(listeners, listener => exception.Message.Contains($"//{listener.Address}:", StringComparison.Ordinal)).Name;
        var exposure = taken == "registry"
            ? ". While the hosts files name this port, its owner receives pull secrets and the registry secret, and chooses the images"
            : "";
        return $"{exception.Message.TrimEnd('.')}. {Advise(SocketError.AddressAlreadyInUse, taken, tools)}{exposure}";
    }

    private static string Advise(SocketError error, string? listener, FlavorTools tools) => error switch
    {
        SocketError.AddressAlreadyInUse =>
            $"Find the process that has the port ({tools.ListPorts}); a node needs only one agent. Stop it, or change {SettingOf(listener)}",
        SocketError.AddressNotAvailable =>
            "This machine does not have all of these addresses (ip address). Correct the Node's IP address, or the agent's options",
        SocketError.AccessDenied => "Only root can listen on ports below 1024",
        _ => $"Change {SettingOf(listener)}",
    };

    private static string SettingOf(string? listener)
    {
        var field = listener is null ? "the port in the RegistryMirror" : $"spec.ports.{listener} of the RegistryMirror";
        var isInPod = Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is not null;
        return isInPod ? field : $"--{listener ?? "*"}-address (with the operator: {field})";
    }
}
