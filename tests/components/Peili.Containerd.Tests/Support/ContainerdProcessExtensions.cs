using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Peili.Containerd.Api;
using Peili.Containerd.Calls;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests.Support;

internal static class ContainerdProcessExtensions
{
    public static ContainerdClient CreateClient(this ContainerdProcess containerd, string containerdNamespace = "k8s.io") =>
        new(containerd.Socket, containerdNamespace);

    /// <summary>Makes up one event after the other until the token fires.</summary>
    public static async Task PublishAsync(this ContainerdProcess containerd, string topic, TimeSpan every, CancellationToken until)
    {
        using var channel = new SocketChannel(containerd.Socket);
        var events = new Events.EventsClient(channel.Calls);
        var headers = new Metadata { { "containerd-namespace", "k8s.io" } };
        var request = new PublishRequest { Topic = topic, Event = Any.Pack(new Empty(), "") };
        while (!until.IsCancellationRequested)
        {
            await events.PublishAsync(request, headers, cancellationToken: CancellationToken.None);
            await Task.Delay(every, until).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
