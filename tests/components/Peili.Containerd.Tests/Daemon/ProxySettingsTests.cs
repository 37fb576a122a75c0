using Peili.Shared;

namespace Peili.Containerd.Tests.Daemon;

/// <summary>The expected proxies are those that Go's httpproxy package gives.</summary>
public sealed class ProxySettingsTests
{
    private const string Proxy = "http://p:1/";

    [Theory]
    [InlineData("", "https://r.test", true)]
    [InlineData("r.test", "https://r.test", false)]
    [InlineData("r.test", "https://a.r.test", false)]
    [InlineData("r.test", "https://ar.test", true)]
    [InlineData("r.test", "https://r.test.", true)]
    [InlineData(".r.test", "https://r.test", true)]
    [InlineData(".r.test", "https://a.r.test", false)]
    [InlineData("*.r.test", "https://a.b.r.test", false)]
    [InlineData("*.r.test", "https://r.test", true)]
    [InlineData("*r.test", "https://ar.test", true)]
    [InlineData("*", "https://r.test", false)]
    [InlineData("a, r.test:5000", "https://r.test:5000", false)]
    [InlineData("r.test:5000", "https://r.test", true)]
    [InlineData("r.test:443", "https://r.test", false)]
    [InlineData("r.test:*", "https://r.test", true)]
    [InlineData("R.Test", "https://r.TEST", false)]
    [InlineData("test", "https://r.test", false)]
    [InlineData("10.0.0.0/8", "https://10.1.2.3", false)]
    [InlineData("10.1.2.3/8", "https://10.9.9.9:5000", false)]
    [InlineData("10.0.0.0/8", "https://11.1.2.3", true)]
    [InlineData("10.1.2.3", "https://10.1.2.3:5000", false)]
    [InlineData("10.1.2.3:5000", "https://10.1.2.3", true)]
    [InlineData("10.1.2", "https://10.1.2.3", true)]
    [InlineData("10.*", "https://10.1.2.3", true)]
    [InlineData("2.3", "https://10.1.2.3", false)]
    [InlineData("010.1.2.3", "https://8.1.2.3", true)]
    [InlineData("10.1.2.0/33", "https://10.1.2.3", true)]
    [InlineData("r.test:", "https://r.test", false)]
    [InlineData("fd00::/8", "https://[fd00::1]:5000", false)]
    [InlineData("[fd00::1]:5000", "https://[fd00::1]:5000", false)]
    [InlineData("[fd00::1]", "https://[fd00::1]:5000", true)]
    [InlineData("fd00::1", "https://[fd00::1]", false)]
    [InlineData("", "https://localhost:5000", false)]
    [InlineData("", "https://127.9.0.1", false)]
    [InlineData("", "https://[::1]:5000", false)]
    [InlineData("", "https://a.localhost", true)]
    [InlineData(",,", "https://r.test", true)]
    [InlineData("a;r.test", "https://r.test", true)]
    [InlineData("https://r.test", "https://r.test", true)]
    [InlineData(":5000", "https://r.test:5000", true)]
    [InlineData(".", "https://r.test", true)]
    public void No_proxy_is_read_as_Go_reads_it(string noProxy, string url, bool usesProxy)
    {
        var settings = Read(("HTTPS_PROXY", "http://p:1"), ("NO_PROXY", noProxy));

        (settings.GetProxy(new Uri(url))?.AbsoluteUri).ShouldBe(usesProxy ? Proxy : null);
        settings.IsBypassed(new Uri(url)).ShouldBe(!usesProxy);
    }

    [Theory]
    [InlineData("p:3128", "http://p:3128/")]
    [InlineData("10.0.0.1", "http://10.0.0.1/")]
    [InlineData("https://p", "https://p/")]
    [InlineData("socks5h://p", "socks5://p:1080/")]
    [InlineData("", null)]
    public void A_proxy_may_lack_its_scheme(string proxy, string? expected)
    {
        var settings = Read(("https_proxy", proxy));

        (settings.GetProxy(new Uri("https://r.test"))?.AbsoluteUri).ShouldBe(expected);
        settings.GetProxy(new Uri("http://r.test")).ShouldBeNull();
        settings.IsEmpty.ShouldBe(expected is null);
    }

    [Fact]
    public void Each_scheme_has_its_proxy_and_upper_case_names_win()
    {
        var settings = Read(("HTTP_PROXY", "http://one:1"), ("http_proxy", "http://two:2"), ("HTTPS_PROXY", ""), ("https_proxy", "http://three:3"));

        settings.GetProxy(new Uri("http://r.test"))!.Host.ShouldBe("one");
        settings.GetProxy(new Uri("https://r.test"))!.Host.ShouldBe("three");
    }

    [Fact]
    public void Credentials_are_kept_out_of_the_address()
    {
        var settings = Read(("HTTPS_PROXY", "http://user:p%40ss@p:1"));

        var proxy = settings.GetProxy(new Uri("https://r.test"))!;
        proxy.AbsoluteUri.ShouldBe(Proxy);
        var credential = settings.Credentials!.GetCredential(proxy, "Basic")!;
        (credential.UserName, credential.Password).ShouldBe(("user", "p@ss"));
        settings.Credentials.GetCredential(new Uri("http://other:1"), "Basic").ShouldBeNull();
    }

    [Theory]
    [InlineData("http://user:p@ss@p:1")]
    [InlineData("user:p@ss@p:1")]
    public void A_password_may_have_an_at_sign_and_is_offered_only_to_Basic(string variable)
    {
        var settings = Read(("HTTPS_PROXY", variable));

        var proxy = settings.GetProxy(new Uri("https://r.test")).ShouldNotBeNull();

        proxy.AbsoluteUri.ShouldBe(Proxy);
        settings.Credentials!.GetCredential(proxy, "Basic")!.Password.ShouldBe("p@ss");
        settings.Credentials.GetCredential(proxy, "Negotiate").ShouldBeNull();
        settings.Credentials.GetCredential(proxy, "NTLM").ShouldBeNull();
    }

    private static ProxySettings Read(params (string Name, string Value)[] variables) =>
        ProxySettings.FromEnvironment(variables.ToDictionary(variable => variable.Name, variable => variable.Value));
}
