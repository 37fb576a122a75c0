using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>A node moves from Spegel to Peili, in any order in which two commits can reach it.</summary>
public sealed class SpegelMigrationTests
{
    private static readonly HostsSettings s_settings =
        new() { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.SecretEntry], PortAliases = true };

    private static readonly string[] s_trees = ["nothing", "_default and registries", "a bit of everything", "what is none of ours"];

    /// <summary>spegel: its pod starts. hook: its removal hook runs. peili: the agent makes a pass, as after every change.</summary>
    private static readonly string[] s_orders =
    [
        "spegel hook peili",
        "spegel spegel hook peili",
        "spegel peili hook peili",
        "spegel peili spegel peili hook peili",
        "spegel peili spegel hook peili",
        "spegel hook peili spegel hook peili",
    ];

    public static MatrixTheoryData<string, string> Cases => new(s_trees, s_orders);

    [Theory]
    [MemberData(nameof(Cases))]
    public void The_node_ends_as_if_it_had_never_run_Spegel(string tree, string order)
    {
        using var certs = Create(tree);
        var original = certs.Snapshot();
        certs.Serve(s_settings);
        var withoutSpegel = certs.Snapshot();
        certs.Release();

        Run(certs, order);

        certs.Read("_default/hosts.toml").ShouldContain(CertsDirectory.SecretEntry.Url);
        certs.Snapshot().ShouldBe(withoutSpegel);
        certs.Release();
        certs.Snapshot().ShouldBe(original);
    }

    /// <summary>The agent takes itself out of the moved files. They keep the mode that protected its secret.</summary>
    [Fact]
    public void Files_that_Spegel_moves_away_from_a_running_agent_come_back_with_their_text()
    {
        using var certs = Create("_default and registries");
        string[] files = ["_default/hosts.toml", "docker.io/hosts.toml", "quay.io/hosts.toml"];
        var texts = Array.ConvertAll(files, certs.Read);
        var paths = certs.Snapshot().Keys;

        Run(certs, "spegel hook peili spegel peili hook peili");

        files.ShouldAllBe(file => certs.Read(file).Contains(CertsDirectory.SecretEntry.Url, StringComparison.Ordinal));
        certs.Release();
        certs.Snapshot().Keys.ShouldBe(paths);
        Array.ConvertAll(files, certs.Read).ShouldBe(texts);
    }

    [Fact]
    public void Removing_Peili_right_after_the_hook_does_not_revive_the_mirror_of_Spegel()
    {
        using var certs = Create("_default and registries");
        var original = certs.Snapshot();
        Run(certs, "spegel peili hook");

        certs.Release();

        certs.Snapshot().ShouldBe(original);
    }

    [Fact]
    public void Without_the_hook_the_backup_stays_for_a_later_one()
    {
        using var certs = Create("_default and registries");
        var original = certs.Snapshot();
        Run(certs, "spegel peili");

        certs.Read("_default/hosts.toml").ShouldContain(CertsDirectory.SecretEntry.Url);
        certs.Read("_default/hosts.toml").ShouldContain(SpegelStandIn.Mirror);
        certs.Release();
        Run(certs, "spegel hook");

        certs.Snapshot().ShouldBe(original);
    }

    private static CertsDirectory Create(string tree)
    {
        var certs = new CertsDirectory();
        CertsTrees.All[tree].Make(certs);
        return certs;
    }

    private static void Run(CertsDirectory certs, string order)
    {
        var spegel = new SpegelStandIn(certs);
        var steps = new Dictionary<string, Action>
        {
            ["spegel"] = spegel.Start,
            ["hook"] = spegel.RunRemovalHook,
            ["peili"] = () => certs.Serve(s_settings),
        };
        Array.ForEach(order.Split(' '), step => steps[step]());
    }
}
