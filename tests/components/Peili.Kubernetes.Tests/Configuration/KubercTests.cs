using Peili.Kubernetes.Configuration;
using Peili.TestSupport.Files;

namespace Peili.Kubernetes.Tests.Configuration;

public sealed class KubercTests
{
    [Theory]
    [InlineData("kind: Preference\ncredentialPluginPolicy: Allowlist\n", true)]
    [InlineData("kind: Preference\r\ncredentialPluginPolicy:\r\n  'DenyAll'\r\n", true)]
    [InlineData("""{"credentialPluginPolicy": "Allowlist"}""", true)]
    [InlineData("credentialPluginPolicy: AllowAll\n", false)]
    [InlineData("", false)]
    [InlineData(null, false)]
    public void Policy_is_found(string? text, bool restricts)
    {
        using var directory = new TestDirectory();
        var file = text is null ? directory.PathOf("kuberc") : directory.Write("kuberc", text);

        Kuberc.RestrictsPlugins(file).ShouldBe(restricts);
    }
}
