using System.Diagnostics;
using Peili.Demo.K3s;
using Peili.LocalCluster.Processes;

namespace Peili.K3s.Tests;

/// <summary>Removes the containers, networks and volumes of one run when it is disposed, or when this process dies.</summary>
internal sealed class RunReaper(DockerEngine engine, string run) : IAsyncDisposable
{
    // Its standard input ends with this process, also after a crash.
    private const string Script =
        """
        trap '' HUP INT TERM
        export DOCKER_HOST="$0"
        exec >/dev/null 2>&1
        cat
        docker ps --all --quiet --filter "label=$1" | xargs --no-run-if-empty docker rm --force --volumes
        docker network ls --quiet --filter "label=$1" | xargs --no-run-if-empty docker network rm
        docker volume ls --quiet --filter "label=$1" | xargs --no-run-if-empty docker volume rm
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly Process _shell = Command.Start("sh", ["-c", Script, engine.Endpoint, $"{K3sImages.Label}={run}"]);

    public async ValueTask DisposeAsync()
    {
        _shell.StandardInput.Close();
        await _shell.WaitForExitAsync().WaitAsync(s_timeout);
        _shell.Dispose();
    }
}
