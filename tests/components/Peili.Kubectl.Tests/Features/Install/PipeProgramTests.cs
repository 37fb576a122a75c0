using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Peili.Delivery.Pipes;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.Kubectl.Tests.Features.Install;

/// <summary>The machine code of the pipe pod. That of the other architecture runs under qemu.</summary>
[Tier(Tier.E2E)]
public sealed class PipeProgramTests : IDisposable
{
    private const int NoSuchFile = 2;

    private readonly TestDirectory _folder = new();

    public static TheoryData<string, string> Architectures => new() { { "amd64", "x86_64" }, { "arm64", "aarch64" } };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Architectures))]
    public async Task Bytes_follow_from_the_source(string architecture, string machine)
    {
        await SkipWithoutAsync("clang");
        await SkipWithoutAsync("ld.lld");
        var source = Checkout.PathOf("libraries", "Peili.Delivery", "Pipes", $"pipe-{architecture}.s");
        const string assemble = """cd "$0" && clang --target="$1-linux-gnu" -c "$2" -o pipe.o && ld.lld --oformat=binary -o code pipe.o""";

        (await Command.RunAsync("sh", ["-c", assemble, _folder.Path, machine, source], "", Cancellation)).OutputOrThrow("assembling");

        var code = await File.ReadAllBytesAsync(_folder.PathOf("code"), Cancellation);
        PipeProgram.For(architecture).SequenceEqual(ElfFile.Create(architecture, code))
            .ShouldBeTrue($"PipeProgram.cs needs these bytes: {Convert.ToHexStringLower(code)}");
    }

    /// <summary>The server writes everything before it reads, so a program that blocks one direction by the other hangs.</summary>
    [Theory]
    [MemberData(nameof(Architectures))]
    public async Task Both_directions_flow_independently_until_the_socket_closes(string architecture, string machine)
    {
        var command = await PrepareAsync(architecture, machine);
        var request = RandomNumberGenerator.GetBytes(3_000_001);
        var response = RandomNumberGenerator.GetBytes(3_000_002);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(TimeSpan.FromMinutes(2));
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(_folder.PathOf("containerd.sock")));
        listener.Listen();
        await File.WriteAllBytesAsync(_folder.PathOf("input"), request, Cancellation);

        var running =
            Command.RunAsync("sh", ["-c", $"cd \"$0\" && exec {command} connect <input >output", _folder.Path], "", deadline.Token);
        using var received = new MemoryStream();
        await using (var connection = new NetworkStream(await listener.AcceptAsync(deadline.Token), ownsSocket: true))
        {
            await connection.WriteAsync(response, deadline.Token);
            await connection.CopyToAsync(received, deadline.Token);
        }

        (await running).ExitCode.ShouldBe(0);
        received.ToArray().SequenceEqual(request).ShouldBeTrue();
        (await File.ReadAllBytesAsync(_folder.PathOf("output"), Cancellation)).SequenceEqual(response).ShouldBeTrue();
    }

    [Theory]
    [MemberData(nameof(Architectures))]
    public async Task Without_a_socket_it_waits_or_exits_with_the_errno(string architecture, string machine)
    {
        const int timedOut = 124;
        var command = await PrepareAsync(architecture, machine);

        (await Command.RunAsync("sh", ["-c", $"cd \"$0\" && {command} connect", _folder.Path], "", Cancellation))
            .ExitCode.ShouldBe(NoSuchFile);
        (await Command.RunAsync("sh", ["-c", $"cd \"$0\" && timeout 1 {command}", _folder.Path], "", Cancellation))
            .ExitCode.ShouldBe(timedOut);
    }

    private static async Task SkipWithoutAsync(string program)
    {
        var search = await Command.RunAsync("sh", ["-c", "command -v \"$0\"", program], "", Cancellation);
        Assert.SkipUnless(search.ExitCode == 0, $"{program} is missing (make setup)");
    }

    /// <summary>Writes the program, and returns the command that runs it.</summary>
    private async Task<string> PrepareAsync(string architecture, string machine)
    {
        // A file that this process has had open for writing cannot be executed while another test forks.
        await File.WriteAllBytesAsync(_folder.PathOf("bytes"), PipeProgram.For(architecture), Cancellation);
        (await Command.RunAsync("install", [_folder.PathOf("bytes"), _folder.PathOf("pipe")], "", Cancellation)).OutputOrThrow("install");
        if (architecture == "arm64" == (RuntimeInformation.OSArchitecture == Architecture.Arm64))
        {
            return "./pipe";
        }

        await SkipWithoutAsync($"qemu-{machine}-static");
        return $"qemu-{machine}-static ./pipe";
    }
}
