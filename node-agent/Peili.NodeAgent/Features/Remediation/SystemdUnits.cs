using Peili.Containerd;
using Peili.NodeAgent.Common;
using Tmds.DBus.Protocol;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>
/// The host's systemd, over its D-Bus interface: the system bus, or systemd's own socket on a host without a bus. A restart is a job of systemd's: it goes
/// on whatever becomes of this process.
/// </summary>
internal sealed class SystemdUnits : IDisposable
{
    private const string BusSocket = "/run/dbus/system_bus_socket";
    private const string PrivateSocket = "/run/systemd/private";
    private const string Name = "org.freedesktop.systemd1";
    private const string ManagerPath = "/org/freedesktop/systemd1";
    private const string Manager = "org.freedesktop.systemd1.Manager";
    private const string Unit = "org.freedesktop.systemd1.Unit";
    private const string Loaded = "loaded";
    private const string Done = "done";

    private static readonly TimeSpan ConnectPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CallPatience = TimeSpan.FromSeconds(30);

    private readonly DBusConnection _connection;
    private readonly bool _isBus;

    /// <summary>systemd refuses who subscribes twice.</summary>
    private bool _isSubscribed;

    private SystemdUnits(DBusConnection connection, bool isBus) => (_connection, _isBus) = (connection, isBus);

    /// <summary>Connects.</summary>
    /// <exception cref="IOException">There is no systemd to talk to, or it does not answer as one.</exception>
    /// <exception cref="TimeoutException">It does not answer.</exception>
    public static async Task<SystemdUnits> ConnectAsync(HostRoot host, CancellationToken cancellationToken)
    {
        var isBus = Path.Exists(host.At(BusSocket));
        var socket = host.At(isBus ? BusSocket : PrivateSocket);
        if (!Path.Exists(socket))
        {
            throw new IOException($"cannot reach systemd: neither {BusSocket} nor {PrivateSocket} exists. Run this command on the host, or with the host's / mounted (--host-root)");
        }

        // A D-Bus address has its own escapes.
        var address = "unix:path=" + string.Join('/', socket.Split('/').Select(Uri.EscapeDataString));
        var connection = new DBusConnection(isBus ? new DBusConnectionOptions(address) : new PrivateSocketOptions(address, socket));
        try
        {
            await connection.ConnectAsync().AsTask().WaitAsync(ConnectPatience, cancellationToken);
            return new SystemdUnits(connection, isBus);
        }
        catch (Exception exception)
        {
            connection.Dispose();
            throw exception switch
            {
                OperationCanceledException when cancellationToken.IsCancellationRequested => exception,
                TimeoutException => new TimeoutException($"D-Bus: {socket} did not answer within {ConnectPatience.TotalSeconds:0} s", exception),
                _ => new IOException($"D-Bus: {socket}: {exception.GetBaseException().Message}{FailureAdvice.NotRoot}", exception),
            };
        }
    }

    /// <summary>The first of these units that exists; null when none does.</summary>
    /// <exception cref="DBusErrorReplyException">systemd refuses.</exception>
    public async Task<string?> FindAsync(IReadOnlyList<string> units, CancellationToken cancellationToken)
    {
        foreach (var unit in units)
        {
            if (await GetPropertyAsync(unit, "LoadState", cancellationToken) == Loaded)
            {
                return unit;
            }
        }

        return null;
    }

    /// <summary>What a unit is, such as <c>active</c> or <c>failed</c>.</summary>
    /// <exception cref="DBusErrorReplyException">systemd refuses.</exception>
    public Task<string> GetActiveStateAsync(string unit, CancellationToken cancellationToken) => GetPropertyAsync(unit, "ActiveState", cancellationToken);

    /// <summary>Restarts a unit and waits until systemd is done with it.</summary>
    /// <param name="unit">Such as <c>containerd.service</c>.</param>
    /// <param name="patience">How long it may take.</param>
    /// <param name="cancellationToken">Ends the waiting; systemd goes on.</param>
    /// <returns>systemd's result: <c>done</c>, or <c>failed</c>, <c>timeout</c>, <c>canceled</c> and the like.</returns>
    /// <exception cref="DBusErrorReplyException">systemd refuses.</exception>
    /// <exception cref="TimeoutException">It took longer.</exception>
    public async Task<string> RestartAsync(string unit, TimeSpan patience, CancellationToken cancellationToken)
    {
        // The signal may come before the reply that names the job.
        var results = new JobResults(unit);
        using var subscription = await _connection.AddMatchAsync(
            new MatchRule { Type = MessageType.Signal, Path = ManagerPath, Interface = Manager, Member = "JobRemoved" },
            ReadJob,
            (Notification<(string Job, string Unit, string Result)> signal) =>
            {
                if (signal.HasValue)
                {
                    results.Take(signal.Value.Job, signal.Value.Unit, signal.Value.Result);
                }
            },
            false,
            _isBus ? ObserverFlags.None : ObserverFlags.NoSubscribe,
            null).AsTask().WaitAsync(CallPatience, cancellationToken);
        if (_isBus && !_isSubscribed)
        {
            _isSubscribed = await CallAsync(ManagerPath, Manager, "Subscribe", [], static (_, _) => true, cancellationToken);
        }

        var job = await CallAsync(ManagerPath, Manager, "RestartUnit", [unit, "replace"], ReadPath, cancellationToken);
        try
        {
            return await results.Of(job).WaitAsync(patience, cancellationToken);
        }
        catch (TimeoutException exception)
        {
            throw new TimeoutException($"{unit} was not restarted within {patience.TotalSeconds:0} s", exception);
        }
    }

    /// <summary>Whether a restart's result is a success.</summary>
    public static bool IsSuccess(string result) => result == Done;

    /// <inheritdoc/>
    public void Dispose() => _connection.Dispose();

    private async Task<string> GetPropertyAsync(string unit, string property, CancellationToken cancellationToken)
    {
        // LoadUnit also answers for units that do not exist; their LoadState is not-found.
        var loaded = await CallAsync(ManagerPath, Manager, "LoadUnit", [unit], ReadPath, cancellationToken);
        return await CallAsync(
            loaded, "org.freedesktop.DBus.Properties", "Get", [Unit, property], static (message, _) => message.GetBodyReader().ReadVariantValue().GetString(), cancellationToken);
    }

    private async Task<T> CallAsync<T>(string path, string interfaceName, string member, string[] arguments, MessageValueReader<T> read, CancellationToken cancellationToken)
    {
        try
        {
            return await _connection.CallMethodAsync(Call(path, interfaceName, member, arguments), read).WaitAsync(CallPatience, cancellationToken);
        }
        catch (TimeoutException exception)
        {
            throw new TimeoutException($"D-Bus: {interfaceName}.{member} was not answered within {CallPatience.TotalSeconds:0} s", exception);
        }
        catch (DBusExceptionBase exception) when (exception is not DBusErrorReplyException)
        {
            throw new IOException($"D-Bus: {interfaceName}.{member}: {exception.Message}", exception);
        }
    }

    private MessageBuffer Call(string path, string interfaceName, string member, string[] arguments)
    {
        using var writer = _connection.GetMessageWriter();
        writer.WriteMethodCallHeader(_isBus ? Name : null, path, interfaceName, member, arguments.Length == 0 ? null : new string('s', arguments.Length));
        foreach (var argument in arguments)
        {
            writer.WriteString(argument);
        }

        return writer.CreateMessage();
    }

    private static string ReadPath(Message message, object? state) => message.GetBodyReader().ReadObjectPathAsString();

    private static (string Job, string Unit, string Result) ReadJob(Message message, object? state)
    {
        var reader = message.GetBodyReader();
        reader.ReadUInt32();
        return (reader.ReadObjectPathAsString(), reader.ReadString(), reader.ReadString());
    }
}
