using Peili.Demo.K3s;
using Peili.Reporting;

// Exit status 0: everything was as promised; 1: it was not, or cannot be shown here.
using var interruption = new Interruption();
try
{
    await K3sDemonstration.RunAsync(args.Contains("--keep"), new Screen(), interruption.Token);
    return 0;
}
catch (Exception) when (interruption.Token.IsCancellationRequested)
{
    Console.Error.WriteLine("demo: interrupted");
    return Interruption.ExitStatus;
}
catch (Exception exception) when (exception is InvalidOperationException or IOException or HttpRequestException or TimeoutException)
{
    Console.Error.WriteLine($"demo: {exception.Message}");
    return 1;
}
