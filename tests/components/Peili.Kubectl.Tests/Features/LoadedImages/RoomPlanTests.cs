using Peili.AgentApi.Reports.LoadedImages;
using Peili.Crds;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Features.LoadedImages.Room;
using Peili.Kubectl.Tests.Archives;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

/// <summary>A tag has build 5, and has left the builds 1 to 4. Each has one megabyte, and build 1 is in use.</summary>
public sealed class RoomPlanTests
{
    private const string Tag = $"{LoadedImageNames.DefaultDomain}/app:latest";
    private const long Megabyte = 1_000_000;

    [Theory]
    [InlineData("6M", "")]
    [InlineData("5M", "2")]
    [InlineData("3M", "2 3 4")]
    [InlineData("2M", "2 3 4 5")]
    public async Task Oldest_unused_builds_go_only_as_far_as_the_budget_requires(string maxSize, string expected) =>
        (await ChooseAsync(maxSize)).ShouldBe(expected);

    [Fact]
    public async Task Build_that_keeps_another_name_frees_nothing_and_stays() =>
        (await ChooseAsync("5M", others: [Build(2, $"{Tag}-stable")])).ShouldBe("3");

    [Fact]
    public async Task One_build_goes_at_the_limit_of_names()
    {
        var others = Enumerable.Range(0, LoadedImageNames.MaxNames - 5).Select(number => LoadedImage.Of($"{Tag}{number}"));

        (await ChooseAsync("1Gi", others: others)).ShouldBe("2");
    }

    [Fact]
    public async Task Accepted_upload_of_another_command_counts()
    {
        var other = Build(6, $"{Tag}-other");
        var spec = other.Spec with { Content = null, Upload = new LoadedUpload { Content = other.Spec.Content!, TokenDigest = "" } };

        (await ChooseAsync("6M", others: [other with { Spec = spec, Status = new() { UploadNode = "a" } }])).ShouldBe("2");
    }

    [Theory]
    [InlineData(1000, 6, 1, "")]
    [InlineData(1000, 4, 1, "2")]
    [InlineData(1000, -10, 1, "2 3 4")]
    [InlineData(50, 4, 1, "")]
    [InlineData(1000, 6, 100, "")]
    public async Task Builds_leave_a_reserve_on_the_disk_and_none_goes_for_a_load_that_cannot_fit(
        int diskMegabytes, int freeMegabytes, int loadMegabytes, string expected)
    {
        var room = new DiskRoom(freeMegabytes * Megabyte, diskMegabytes * Megabyte);

        (await ChooseAsync("1Gi", room, loadMegabytes)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("5M", 100, "OverBudget")]
    [InlineData("1Gi", 0, "node a: the disk is too full: .* are missing")]
    [InlineData("1Gi", 1, "^$")]
    public async Task Load_needs_removals_unless_only_the_reserve_of_a_disk_is_short(string maxSize, int freeMegabytes, string pattern)
    {
        var plan = await PlanAsync(maxSize, new DiskRoom(freeMegabytes * Megabyte, 1000 * Megabyte), loadMegabytes: 1, others: null);

        plan.IsShort.ShouldBeTrue();
        (plan.ExplainShortage() ?? "").ShouldMatch(pattern);
    }

    [Fact]
    public async Task Only_builds_of_the_loaded_tag_whose_nodes_are_deleted_can_go_as_lost()
    {
        var layout = new TestLayout();
        using var archive = await layout.Add(layout.Image("next"), Tag).OpenAsync();
        var otherTag = new Dictionary<string, string> { [LoadedImage.FormerTagAnnotation] = $"{Tag}-other" };
        var ofOtherTag = Former(3) with { Metadata = Former(3).Metadata with { Annotations = otherTag } };
        var reloaded = Former(4) with { Spec = Former(4).Spec with { Content = ImageSelection.ContentOf(archive.Images[0]) } };
        LoadedImage[] existing =
            [Lost(Former(1)), Former(2), Lost(ofOtherTag), Lost(reloaded), Lost(Build(5, Tag)), Lost(Build(6, $"{Tag}-stable"))];

        var candidates = LostFormers.FindCandidates(archive.Images, existing);

        candidates.Select(removal => $"{removal.Image.Spec.Image[^1]} {removal.IsDisplaced}").ShouldBe(["1 False", "5 True"]);

        static LoadedImage Lost(LoadedImage image) => image with { Status = new() { HoldersDeleted = true } };
    }

    /// <summary>Returns the numbers of the builds that go.</summary>
    private static async Task<string> ChooseAsync(
        string maxSize, DiskRoom? room = null, int loadMegabytes = 0, IEnumerable<LoadedImage>? others = null)
    {
        var plan = await PlanAsync(maxSize, room, loadMegabytes, others);

        plan.Choose(image => image.Spec.Image.EndsWith('1'));

        plan.IsWithinLimits.ShouldBeTrue();
        return string.Join(' ', plan.Removals.Select(removal => removal.Image.Spec.Image[^1]));
    }

    private static async Task<RoomPlan> PlanAsync(string maxSize, DiskRoom? room, int loadMegabytes, IEnumerable<LoadedImage>? others)
    {
        var layout = new TestLayout();
        using var archive = await layout.Add(layout.Image("next"), Tag).OpenAsync();
        var mirror = new RegistryMirror { Spec = new() { LoadedImages = new() { MaxSize = maxSize } } };
        LoadedImage[] existing = [Former(4), Former(2), Former(1), Former(3), Build(5, Tag), .. others ?? []];
        var next = ImageSelection.ContentOf(archive.Images[0]) with { Size = loadMegabytes * Megabyte };
        HolderDisk[] disks = room is null ? [] : [new("a", room, existing, new Dictionary<string, LoadedContent> { [Tag] = next })];
        return new RoomPlan(new LoadLimits(new LoadOptions(null, "kubectl"), [mirror]), archive.Images, existing, disks);
    }

    private static LoadedImage Build(int number, string name) => LoadedImage.Of(name) with
    {
        Spec = new() { Image = name, Content = new() { Digest = $"sha256:{number:x64}", MediaType = "", TargetSize = 1, Size = Megabyte } },
        Status = new() { Nodes = ["a"] },
    };

    private static LoadedImage Former(int number)
    {
        var image = Build(number, $"{LoadedImageNames.RepositoryOf(Tag)}@sha256:{number:x64}");
        var metadata = new ObjectMeta
        {
            Name = image.Key.Name,
            CreationTimestamp = DateTimeOffset.UnixEpoch.AddDays(number),
            Annotations = new Dictionary<string, string> { [LoadedImage.FormerTagAnnotation] = Tag },
        };
        return image with { Metadata = metadata };
    }
}
