using Peili.Bench;
using Peili.Bench.Clients;
using Peili.Bench.Coverage;
using Peili.Bench.Field;
using Peili.Bench.Herd;
using Peili.Bench.Large;
using Peili.Bench.LoadedImages;
using Peili.Bench.Many;
using Peili.Bench.NewNodes;
using Peili.Bench.Results;
using Peili.Bench.Rollout;
using Peili.Bench.Soak;
using Peili.Bench.Worst;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;

// A managed program has other memory and speed than the one that users get. The load client measures no program by itself.
var usesKubernetes = args is
    [LoadCommand.Name or CoverageCommand.Name or RolloutCommand.Name or NewNodeCommand.Name
        or BenchCommand.Workloads or BenchCommand.Operator, ..];
string[] programs = usesKubernetes ? [AgentOptions.DefaultProgram, "peili-operator", "kubectl-peili"] : [AgentOptions.DefaultProgram];
if (args is not [LoadClient.Command, ..] && Array.Find(programs, program => !Checkout.IsNative(program)) is { } managed)
{
    await Console.Error.WriteLineAsync($"bench: {managed} is not a native program (make programs)");
    return 1;
}

// The agent's image has no configuration of OpenSSL. This machine's could choose dearer curves or ciphers.
Environment.SetEnvironmentVariable("OPENSSL_CONF", "/dev/null");

if (args is not [LoadClient.Command, ..])
{
    await MachineLoad.BeginAsync();
}

return args switch
{
    [LoadClient.Command, .. var load] => await LoadClient.RunAsync(Load.Parse(load)),
    [HerdCommand.Name, .. var herd] => await HerdCommand.RunAsync(herd),
    [ManyCommand.Name, .. var many] => await ManyCommand.RunAsync(many),
    [LargeCommand.Name, .. var large] => await LargeCommand.RunAsync(large),
    [WorstCommand.Name, .. var worst] => await WorstCommand.RunAsync(worst),
    [FieldCommand.Name, .. var field] => await FieldCommand.RunAsync(field),
    [LoadCommand.Name, .. var load] => await LoadCommand.RunAsync(load),
    [CoverageCommand.Name, .. var coverage] => await CoverageCommand.RunAsync(coverage),
    [RolloutCommand.Name, .. var rollout] => await RolloutCommand.RunAsync(rollout),
    [NewNodeCommand.Name, .. var newNode] => await NewNodeCommand.RunAsync(newNode),
    [SoakCommand.Name, .. var soak] => await SoakCommand.RunAsync(soak),
    [BenchCommand.Operator or BenchCommand.Workloads, var nodes] => await BenchCommand.RunSmallerAsync(args[0], nodes),
    [var part, ..] => await BenchCommand.RunAsync(part),
    [] => await BenchCommand.RunAsync(null),
};
