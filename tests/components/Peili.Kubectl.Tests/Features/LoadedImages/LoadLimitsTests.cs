using Peili.Crds;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Tests.Archives;
using Peili.Kubernetes.Models;
using Peili.Oci;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class LoadLimitsTests
{
    private const string Domain = LoadedImageNames.DefaultDomain;

    [Theory]
    [InlineData("app:dev", $"\n  load x --as {Domain}/app:dev\n")]
    [InlineData("app:dev", $"[\"{Domain}\",\"docker.io/library/app\"]")]
    [InlineData("other.example/a:1 other.example/b:1", $"--as {Domain}/\n")]
    public void Refusal_of_a_name_has_both_remedies(string names, string expected) =>
        Should.Throw<LoadException>(() => Create(new()).CheckNames([.. names.Split(' ').Select(ImageReference.Parse)]))
            .Message.ShouldContain(expected);

    [Fact]
    public async Task Budget_is_checked_for_names_that_are_yet_to_be_allowed()
    {
        var layout = new TestLayout();
        using var archive = await layout.Add(layout.Image("one"), "other.example/app:1").OpenAsync();

        var refusal = Should.Throw<LoadException>(() => Create(new() { MaxSize = "100" }, allowsNames: true).Check(archive.Images, []));

        refusal.Message.ShouldEndWith("""patch registrymirror default --type=merge -p '{"spec":{"loadedImages":{"maxSize":"1Gi"}}}'""");
        Create(new(), allowsNames: true).Check(archive.Images, []);
    }

    [Fact]
    public async Task One_name_more_than_the_limit_is_refused()
    {
        var layout = new TestLayout();
        using var archive = await layout.Add(layout.Image("one"), $"{Domain}/app:new").OpenAsync();
        var existing = Enumerable.Range(0, LoadedImageNames.MaxNames).Select(tag => LoadedImage.Of($"{Domain}/app:{tag}")).ToList();

        Should.Throw<LoadException>(() => Create(new()).Check(archive.Images, existing)).Message.ShouldContain("loaded names");
        Create(new()).Check(archive.Images, existing[1..]);
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(false, false, false)]
    [InlineData(true, true, false)]
    public async Task New_build_of_an_admitted_tag_names_the_pool_that_loses_it(bool isAdmitted, bool allowsNames, bool warns)
    {
        const string Name = "other.example/app:1";
        var layout = new TestLayout();
        using var archive = await layout.Add(layout.Image("two"), Name).OpenAsync();
        var content = ImageSelection.ContentOf(archive.Images[0]) with { Digest = $"sha256:{1:x64}" };
        var admission = new LoadedAdmission { Image = Name, Digest = content.Digest, RefusedBy = isAdmitted ? [] : ["gpu"] };
        var stored = new LoadedImage { Spec = new() { Image = Name, Content = content }, Status = new() { Admission = admission } };
        RegistryMirror[] mirrors =
        [
            new() { Metadata = new() { Name = "default" }, Spec = new() { LoadedImages = new() { Prefixes = ["other.example"] } } },
            new() { Metadata = new() { Name = "gpu" } },
        ];

        var limits = new LoadLimits(new LoadOptions("load x", "kubectl") { AllowsNames = allowsNames }, mirrors);

        var warnings = string.Concat(limits.ListWithdrawals(archive.Images, [stored]));
        warnings.Contains("patch registrymirror gpu", StringComparison.Ordinal).ShouldBe(warns);
        warnings.ShouldNotContain("registrymirror default");
    }

    [Theory]
    [InlineData(6, "a.io/one a.io/team/x a.io/team/y a.io/two b.io/deep/er/z")]
    [InlineData(4, "a.io/one a.io/team a.io/two b.io/deep/er/z")]
    [InlineData(3, "a.io b.io/deep/er/z")]
    [InlineData(1, null)]
    public void Prefixes_widen_only_as_far_as_their_number_requires(int maxCount, string? expected)
    {
        string[] repositories = ["a.io/one", "a.io/one/below", "a.io/two", "a.io/team/x", "a.io/team/y", "b.io/deep/er/z"];

        NarrowPrefixes.Find(repositories, maxCount).ShouldBe(expected?.Split(' '));
    }

    private static LoadLimits Create(LoadedImagesSpec limits, bool allowsNames = false) => new(
        new LoadOptions("load x", "kubectl") { AllowsNames = allowsNames },
        [new RegistryMirror { Metadata = new ObjectMeta { Name = "default" }, Spec = new() { LoadedImages = limits } }]);
}
