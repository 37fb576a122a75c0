using Peili.Bench;
using Peili.Bench.Clients;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;

// The agent's image has no configuration of OpenSSL. This machine's could choose dearer curves or ciphers.
Environment.SetEnvironmentVariable("OPENSSL_CONF", "/dev/null");

if (args is [LoadClient.Command, .. var load])
{
    return await LoadClient.RunAsync(Load.Parse(load));
}

if (Benchmarks.Find(args.FirstOrDefault()) is not { } benchmark)
{
    await Console.Error.WriteLineAsync("bench: the first argument must name a benchmark; `make bench` lists them");
    return 64;
}

// A managed program has other memory and speed than the one that users get.
string[] programs = benchmark.UsesKubernetes
    ? [AgentOptions.DefaultProgram, "peili-operator", "kubectl-peili"]
    : [AgentOptions.DefaultProgram];
if (Array.Find(programs, program => !Checkout.IsNative(program)) is { } managed)
{
    await Console.Error.WriteLineAsync($"bench: {managed} is not a native program (make programs)");
    return 1;
}

await MachineLoad.BeginAsync();
return await benchmark.RunAsync(args[1..]);
