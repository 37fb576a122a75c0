namespace Peili.Containerd.Tests.Images;

public sealed class ImageReferenceTests
{
    private const string Digest = "sha256:00000000000000000000000000000000000000000000000000000000000000ab";

    [Theory]
    [InlineData("redis", "docker.io/library/redis:latest")]
    [InlineData("redis:7", "docker.io/library/redis:7")]
    [InlineData("team/app", "docker.io/team/app:latest")]
    [InlineData("team/app:1", "docker.io/team/app:1")]
    [InlineData("team/sub/app:1", "docker.io/team/sub/app:1")]
    [InlineData("docker.io/library/redis:7", "docker.io/library/redis:7")]
    [InlineData("docker.io/redis:7", "docker.io/library/redis:7")]
    [InlineData("index.docker.io/redis", "docker.io/library/redis:latest")]
    [InlineData("index.docker.io/team/app:1", "docker.io/team/app:1")]
    [InlineData("docker.io/my.org/app", "docker.io/my.org/app:latest")]
    [InlineData("localhost/x", "localhost/x:latest")]
    [InlineData("localhost:5000/x", "localhost:5000/x:latest")]
    [InlineData("localhost:5000/x:1", "localhost:5000/x:1")]
    [InlineData("registry:5000/x", "registry:5000/x:latest")]
    [InlineData("registry.example/a/b", "registry.example/a/b:latest")]
    [InlineData("[fd00::1]:5000/x", "[fd00::1]:5000/x:latest")]
    [InlineData(Digest, Digest)]
    [InlineData("sha256:1", "sha256:1")]
    [InlineData("x@" + Digest, "docker.io/library/x@" + Digest)]
    [InlineData("localhost:5000/x:1@" + Digest, "localhost:5000/x@" + Digest)]
    [InlineData("registry.example/x@" + Digest, "registry.example/x@" + Digest)]
    public void A_name_is_spelt_out_as_Docker_reads_it(string reference, string name) =>
        ImageReference.Normalize(reference).ShouldBe(name);

    [Theory]
    [InlineData("registry.k8s.io", "registry.k8s.io")]
    [InlineData("localhost:5000/", "localhost:5000")]
    [InlineData("docker.io/library", "docker.io/library")]
    [InlineData("redis", "docker.io/redis")]
    [InlineData("team/app", "docker.io/team/app")]
    [InlineData("docker.io/library/redis:7", null)]
    [InlineData("https://docker.io", null)]
    [InlineData("docker.io/*", null)]
    [InlineData("docker.io//a", null)]
    [InlineData("", null)]
    [InlineData(" ", null)]
    [InlineData("/library", null)]
    public void A_registry_or_a_repository_is_read(string text, string? group) => RepositoryPrefix.Normalize(text).ShouldBe(group);

    [Theory]
    [InlineData("docker.io", "library/redis", true)]
    [InlineData("docker.io/library", "library/redis", true)]
    [InlineData("docker.io/redis", "library/redis", true)]
    [InlineData("docker.io/redis", "redis/redis-stack", true)]
    [InlineData("docker.io/redis", "library/redis/more", false)]
    [InlineData("docker.io/re", "library/redis", false)]
    [InlineData("quay.io/redis", "library/redis", false)]
    public void A_repository_is_in_a_group(string group, string repository, bool isIn) =>
        RepositoryPrefix.AnyMatches([group], $"docker.io/{repository}").ShouldBe(isIn);

    [Theory]
    [InlineData("docker.io/library/redis:7", true)]
    [InlineData("localhost:5000/x:1", true)]
    [InlineData("localhost:5000/x", false)]
    [InlineData("docker.io/library/redis", false)]
    [InlineData("docker.io/library/redis:", false)]
    [InlineData("docker.io/library/redis@" + Digest, false)]
    [InlineData("docker.io/library/redis:7@" + Digest, false)]
    [InlineData(Digest, false)]
    [InlineData("redis:7", false)]
    [InlineData("/redis:7", false)]
    [InlineData("", false)]
    public void A_tag_has_a_host_a_repository_and_no_digest(string name, bool tagged) =>
        (ImageReference.ParseStored(name) is { Digest: null }).ShouldBe(tagged);

    [Theory]
    [InlineData("redis", "index.docker.io/library/redis:latest", true)]
    [InlineData("redis:7@" + Digest, "redis@" + Digest, true)]
    [InlineData("redis:7", "redis:7@" + Digest, false)]
    [InlineData("docker.io/my.org/app", "my.org/app", false)]
    [InlineData("library/my.org/app", "my.org/app", false)]
    public void References_are_equal_if_containerd_gives_them_one_name(string one, string other, bool areEqual)
    {
        HashSet<ImageReference> distinct = [ImageReference.Parse(one), ImageReference.Parse(other)];

        distinct.Count.ShouldBe(areEqual ? 1 : 2);
    }

    [Theory]
    [InlineData("docker.io/redis:7", "docker.io", "redis")]
    [InlineData("build/app:1", "build", "app")]
    [InlineData("my_host:5000/app:1", "my_host:5000", "app")]
    public void A_stored_name_gets_no_defaults(string name, string registry, string repository) =>
        ImageReference.ParseStored(name)!.ShouldSatisfyAllConditions(
            image => image.Registry.ShouldBe(registry),
            image => image.Repository.ShouldBe(repository),
            image => image.ToString().ShouldBe(name));
}
