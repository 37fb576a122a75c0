using System.CommandLine;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.Shared;
using Polly;
using Polly.Retry;

namespace Peili.Operator.Commands;

/// <summary><c>peili-operator wait</c>: until RegistryMirrors can be created. A new definition is not served at once.</summary>
internal static class WaitCommand
{
    private const string DefaultTimeout = "1m";
    private static readonly Option<TimeSpan?> s_timeout = DurationOption.Timeout(DefaultTimeout);
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    public static Command Create()
    {
        var command = new Command("wait", "Wait until the API server serves RegistryMirrors. Run this after the CRDs were applied.")
        {
            ApiServerOptions.KubeConfig, ApiServerOptions.Context, s_timeout,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var client = new ApiClient(ApiServerOptions.Read(parsed));
            await RunAsync(client, TimeProvider.System, parsed.GetValue(s_timeout) ?? GoDuration.Parse(DefaultTimeout), cancellationToken);
            Console.WriteLine("RegistryMirrors are served");
            return 0;
        });
        return command;
    }

    /// <summary>Waits.</summary>
    /// <exception cref="TimeoutException">They are not served by then.</exception>
    internal static async Task RunAsync(ApiClient client, TimeProvider time, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var begun = time.GetTimestamp();
        var served = new ResiliencePipelineBuilder { Name = "registrymirrors-served", TimeProvider = time }
            .AddRetry(new RetryStrategyOptions
            {
                ShouldHandle = attempt => new(MayPass(attempt.Outcome.Exception) && time.GetElapsedTime(begun) < timeout),
                MaxRetryAttempts = int.MaxValue,
                Delay = s_interval,
            })
            .Build();
        try
        {
            await served.ExecuteAsync(async token => await client.ListAsync(CrdKinds.RegistryMirror, new ListOptions(), token), cancellationToken);
        }
        catch (ApiException exception) when (MayPass(exception))
        {
            throw new TimeoutException(
                $"RegistryMirrors are not served after {timeout.TotalSeconds:0} s ({exception.Message}): run kubectl describe crd registrymirrors.{CrdKinds.Group}", exception);
        }
    }

    private static bool MayPass(Exception? exception) =>
        exception is ApiException { IsNotFound: true } or ApiException { IsTransient: true };
}
