using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class LoadedImageProblemsTests
{
    [Theory]
    [InlineData("True", "FewerCopies", true)]
    [InlineData("True", "SingleNode", false)]
    [InlineData("Unknown", "Copying", false)]
    public void Degraded_image_is_listed_with_its_remedy(string status, string reason, bool isWrong) =>
        ProblemOf(status, reason).ShouldBe(new Problem(isWrong, $"Loaded image a.invalid/app:1, {reason}: 1 of 2 copies", "Add a node"));

    [Fact]
    public void Image_that_meets_its_spec_is_not_listed() => ProblemOf("False", "Stored").ShouldBeNull();

    [Fact]
    public void Hundreds_of_images_with_one_reason_take_a_few_lines()
    {
        var problems = LoadedImageProblems.Find([.. Enumerable.Repeat(ImageOf("True", "FewerCopies"), 600), ImageOf("True", "NoCopy")]);

        problems.Skip(5).Select(problem => problem.What).ShouldBe(
        [
            "595 more loaded images, FewerCopies: kubectl peili images lists them",
            "Loaded image a.invalid/app:1, NoCopy: 1 of 2 copies",
        ]);
    }

    private static Problem? ProblemOf(string status, string reason) => LoadedImageProblems.Of(ImageOf(status, reason));

    private static LoadedImage ImageOf(string status, string reason)
    {
        var degraded = new Condition { Type = "Degraded", Status = status, Reason = reason, Message = "1 of 2 copies. Remedy: Add a node" };
        return LoadedImage.Of("a.invalid/app:1") with { Status = new LoadedImageStatus { Conditions = [degraded] } };
    }
}
