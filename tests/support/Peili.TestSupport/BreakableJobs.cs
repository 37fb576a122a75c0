using Microsoft.Extensions.DependencyInjection;
using Peili.Hosting;

namespace Peili.TestSupport;

/// <summary>Lets every registered job of a program end with an exception that nobody has foreseen, and then work again.</summary>
public sealed class BreakableJobs : IDisposable
{
    public const string Cause = "nobody has foreseen this";

    private readonly CancellationTokenSource _broken = new();
    private volatile bool _isMended;

    public IList<string> Names { get; } = [];

    public void Wrap(IServiceCollection services)
    {
        foreach (var registered in services.Where(service => service.ServiceType == typeof(Job)).ToList())
        {
            Names.Add((string)registered.ServiceKey!);
            services.AddKeyedSingleton(registered.ServiceKey, (provider, name) =>
            {
                var job = (Job)registered.KeyedImplementationFactory!(provider, name);
                return job with { RunAsync = token => _isMended ? job.RunAsync(token) : RunUntilBrokenAsync(job, token) };
            });
        }
    }

    public Task BreakAsync() => _broken.CancelAsync();

    public void Mend() => _isMended = true;

    public void Dispose() => _broken.Dispose();

    private async Task RunUntilBrokenAsync(Job job, CancellationToken cancellationToken)
    {
        if (!_broken.IsCancellationRequested)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _broken.Token);
            await Task.WhenAll(job.RunAsync(either.Token), Task.Delay(Timeout.Infinite, either.Token))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellationToken.ThrowIfCancellationRequested();
        throw new ArithmeticException(Cause);
    }
}
