using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.LoadedImages;

namespace Peili.Operator.Tests.Features.LoadedImages;

/// <summary>An image that every RegistryMirror has allowed is protected because it is stored. Each plan is that of a new leader.</summary>
public sealed class AdmissionTests
{
    private const string Repository = "corp.example/team/app";
    private const string Tag = $"{Repository}:1";

    private static readonly RegistryMirror s_allowing = Mirror("default", "corp.example/team");
    private static readonly RegistryMirror s_erased = Mirror("default");
    private static readonly RegistryMirror s_later = Mirror("gpu");

    [Fact]
    public void Admitted_image_resolves_and_gets_copies_in_all_pools_whatever_prefixes_and_budget_become()
    {
        var small = s_later with { Spec = new RegistryMirrorSpec { LoadedImages = new LoadedImagesSpec { MaxSize = "1" } } };
        var image = Store(Image(Tag, 1), s_allowing);

        Describe([image], s_erased, small).ShouldBe("default: name and copy; gpu: name and copy");
    }

    [Fact]
    public void Pool_that_does_not_mirror_the_registry_gets_no_admitted_image()
    {
        var other = s_later with { Spec = new RegistryMirrorSpec { Registries = ["docker.io"] } };

        Describe([Store(Image(Tag, 1), s_allowing)], s_erased, other).ShouldBe("default: name and copy; gpu: ");
    }

    [Fact]
    public void Admitted_image_that_no_pool_mirrors_is_degraded()
    {
        var other = s_erased with { Spec = new RegistryMirrorSpec { Registries = ["docker.io"] } };
        var copy = new LoadedCopy { Digest = DigestOf(1), State = CopyState.Held };
        var holder = new LoadNode(NodeOf(other).Node, other.Spec, new LoadingStatus { Copies = { copy } });
        var plan = new LoadPlan([Store(Image(Tag, 1), s_allowing)], [holder], new LoadAdmission([other], []), last: null);

        var status = LoadStatusReport.Of(plan.Images[0], null, [new MirrorNodes(other)], null, DateTimeOffset.UnixEpoch);

        var degraded = status.Find(LoadedImageStatus.Degraded).ShouldNotBeNull();
        degraded.Reason.ShouldBe(LoadedImageReasons.NameExcluded);
        degraded.Message.ShouldContain("Add corp.example to spec.registries");
    }

    [Theory]
    [InlineData(MirrorMode.Mirror)]
    [InlineData(MirrorMode.Inspect)]
    public void Refusal_of_one_RegistryMirror_outlasts_its_deletion_and_ends_with_its_own_consent(MirrorMode mode)
    {
        var refusing = s_later with { Spec = new RegistryMirrorSpec { Mode = mode } };
        var refused = Store(Store(Image(Tag, 1), s_allowing, refusing), s_allowing);

        Describe([refused], s_allowing, s_later).ShouldBe("default: name and copy; gpu: ");
        Describe([refused], s_erased).ShouldBe("default: ");
        Store(refused, s_allowing, Mirror("gpu", "corp.example")).IsAdmitted().ShouldBeTrue();
    }

    [Fact]
    public void New_digest_and_upload_are_checked_anew()
    {
        var admitted = Store(Image(Tag, 1), s_allowing);
        var upload = new LoadedUpload { Content = ContentOf(2), TokenDigest = DigestOf(0) };

        Describe([admitted with { Spec = Image(Tag, 2).Spec }], s_erased).ShouldBe("default: ");
        var uploading = Plan([admitted with { Spec = admitted.Spec with { Upload = upload } }], [s_erased]).Images[0];
        uploading.UploadRefusal.ShouldNotBeNull().Reason.ShouldBe(LoadedImageReasons.NameNotAllowed);
        uploading.Refusal.ShouldBeNull();
    }

    [Fact]
    public void Former_image_of_an_admitted_tag_stays_admitted()
    {
        var moved = Store(Image(Tag, 1), s_allowing) with { Spec = Image(Tag, 2).Spec };
        LoadedImage[] images = [moved, Image($"{Repository}@{DigestOf(1)}", 1), Image($"corp.example/team/other@{DigestOf(1)}", 1)];

        Plan(images, [s_allowing, s_later]).Images.Where(image => image.IsAdmitted).Select(image => image.Name)
            .ShouldBe([images[1].Spec.Image]);
    }

    [Fact]
    public void Image_beyond_the_budget_is_not_admitted_even_if_its_object_is_older()
    {
        var limits = s_allowing.Spec.LoadedImages with { MaxSize = "500" };
        var mirror = s_allowing with { Spec = new RegistryMirrorSpec { LoadedImages = limits } };
        var older = Image($"{Repository}:older", 2);
        older = older with { Metadata = older.Metadata with { CreationTimestamp = DateTimeOffset.MinValue } };

        var plan = Plan([older, Store(Image(Tag, 1), mirror)], [mirror]);

        plan.Find(older)!.Refusal.ShouldNotBeNull().Reason.ShouldBe(LoadedImageReasons.OverBudget);
        plan.Find(older)!.Admission.ShouldBeNull();
    }

    [Fact]
    public void Admission_holds_before_the_status_shows_it()
    {
        var image = Image(Tag, 1);

        Plan([image], [s_erased], last: Plan([image], [s_allowing])).Images[0].Refusal.ShouldBeNull();
    }

    [Fact]
    public void Leader_that_returns_keeps_the_admission_of_another()
    {
        var image = Image(Tag, 1);

        Plan([Store(image, s_allowing)], [s_erased], last: Plan([image], [s_erased])).Images[0].Refusal.ShouldBeNull();
    }

    private static RegistryMirror Mirror(string name, params string[] prefixes) => new()
    {
        Metadata = new ObjectMeta { Name = name },
        Spec = new RegistryMirrorSpec { LoadedImages = new LoadedImagesSpec { Prefixes = prefixes } },
    };

    private static string DigestOf(int number) => $"sha256:{number:x64}";

    private static LoadedContent ContentOf(int number) =>
        new() { Digest = DigestOf(number), MediaType = "manifest", TargetSize = 1, Size = 400, Platforms = ["linux/amd64"] };

    private static LoadedImage Image(string name, int content) => new()
    {
        Metadata = LoadedImage.Of(name).Metadata with { CreationTimestamp = DateTimeOffset.UnixEpoch },
        Spec = new LoadedImageSpec { Image = name, Content = ContentOf(content) },
    };

    private static LoadNode NodeOf(RegistryMirror pool) => new(new Node { Metadata = pool.Metadata }, pool.Spec, new LoadingStatus());

    /// <summary>Plans with one node in each pool.</summary>
    private static LoadPlan Plan(LoadedImage[] images, RegistryMirror[] mirrors, LoadPlan? last = null) =>
        new(images, [.. mirrors.Select(NodeOf)], new LoadAdmission(mirrors, []), last);

    /// <summary>Returns the image with the status that the operator writes.</summary>
    private static LoadedImage Store(LoadedImage image, params RegistryMirror[] mirrors) =>
        image with { Status = LoadStatusReport.Of(Plan([image], mirrors).Images[0], null, [], null, DateTimeOffset.UnixEpoch) };

    /// <summary>Describes the list of each pool's node.</summary>
    private static string Describe(LoadedImage[] images, params RegistryMirror[] mirrors)
    {
        var plan = Plan(images, mirrors);
        return string.Join("; ", mirrors.Select(mirror => $"{mirror.Key.Name}: {string.Join(" and ", PartsOf(mirror))}"));

        IEnumerable<string> PartsOf(RegistryMirror mirror) => plan.ListFor(NodeOf(mirror)).ToRequest().Images
            .SelectMany(entry => new[] { entry.Resolves ? "name" : null, entry.Keep ? "copy" : null }).OfType<string>();
    }
}
