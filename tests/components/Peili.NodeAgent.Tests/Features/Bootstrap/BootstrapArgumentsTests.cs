using System.CommandLine;
using Peili.AgentApi.Arguments;
using Peili.NodeAgent.Commands;

namespace Peili.NodeAgent.Tests.Features.Bootstrap;

public sealed class BootstrapArgumentsTests
{
    private static readonly string s_digest = $"sha256:{new string('a', 64)}";

    [Fact]
    public void The_listener_is_off_by_default() => ServeOptions.Bind(Parse()).Bootstrap.ShouldBeNull();

    [Fact]
    public void An_image_enables_the_listener()
    {
        var options = ServeOptions.Bind(Parse("--bootstrap-image", $"registry.k8s.io/pause:3.10@{s_digest}")).Bootstrap.ShouldNotBeNull();

        options.Images.ShouldHaveSingleItem().QualifiedName.ShouldBe($"registry.k8s.io/pause@{s_digest}");
        (options.Address.Port, options.Rate).ShouldBe((29954, 50_000_000));
    }

    [Fact]
    public void Address_and_rate_are_taken_only_with_an_image()
    {
        string[] more = ["--bootstrap-address=127.0.0.1:5000", "--bootstrap-rate=1Mi"];
        var options = ServeOptions.Bind(Parse([$"--bootstrap-image=a.test/b@{s_digest}", .. more])).Bootstrap.ShouldNotBeNull();

        (options.Address.Port, options.Rate).ShouldBe((5000, 1024 * 1024));
        Should.Throw<UsageException>(() => ServeOptions.Bind(Parse(more))).Message.ShouldContain("require --bootstrap-image");
    }

    [Theory]
    [InlineData("--bootstrap-image", "registry.k8s.io/pause:3.10", "with a digest")]
    [InlineData("--bootstrap-image", "registry.k8s.io/pause@sha256:1", "with a digest")]
    [InlineData("--bootstrap-image", "", "with a digest")]
    [InlineData("--bootstrap-rate", "0", "positive number")]
    [InlineData("--bootstrap-rate", "1MB", "positive number")]
    public void A_wrong_value_is_refused(string option, string value, string message) =>
        Parse(option, value).Errors.ShouldHaveSingleItem().Message.ShouldContain(message);

    private static ParseResult Parse(params string[] arguments) =>
        new RootCommand { ServeCommand.Create() }.Parse(["serve", "--insecure", .. arguments]);
}
