using Peili.LocalCluster;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.Kubectl.Tests.Cluster;

/// <summary>A credential plugin that asks for a code. It reports what it got and fails, so no server is needed.</summary>
[Tier(Tier.E2E)]
public sealed class InteractiveLoginTests
{
    private const string Run = "\"$PLUGIN\" images";

    [Theory]
    [InlineData("IfAvailable", Run, "code 1234, \"interactive\":true")]
    [InlineData("Always", Run, "code 1234, \"interactive\":true")]
    [InlineData("", Run, "code 1234, \"interactive\":true")]
    [InlineData("Never", Run, "code none, \"interactive\":false")]
    [InlineData("IfAvailable", $"echo 5678 | {Run}", "code none, \"interactive\":false")]
    [InlineData("Always", $"echo 5678 | {Run}", "standard input is no terminal")]
    public async Task A_login_may_read_a_terminal_but_never_a_pipe(string mode, string command, string expected)
    {
        using var directory = new TestDirectory();
        var cancellation = TestContext.Current.CancellationToken;
        var kubeConfig = $$"""
            current-context: x
            contexts: [{name: x, context: {cluster: c, user: u} }]
            clusters: [{name: c, cluster: {server: 'https://127.0.0.1:1'} }]
            users:
            - name: u
              user:
                exec:
                  apiVersion: client.authentication.k8s.io/v1beta1
                  interactiveMode: '{{mode}}'
                  command: sh
                  args:
                  - -c
                  - |
                    read code || code=none
                    echo "code $code, $(echo "$KUBERNETES_EXEC_INFO" | grep -o '"interactive":[a-z]*')" >&2
                    exit 1
            """;
        var file = directory.Write("config", kubeConfig);
        string[] variables = [$"KUBECONFIG={file}", $"PLUGIN={Path.Combine(Checkout.Programs, "kubectl-peili")}"];

        var result = await Command.RunAsync(
            "env", [.. variables, "SHELL=/bin/sh", "script", "--quiet", "--command", command, "/dev/null"], "1234\n", cancellation);

        result.Output.ShouldContain(expected);
    }
}
