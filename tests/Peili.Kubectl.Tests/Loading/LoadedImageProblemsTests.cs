using Peili.Crds;
using Peili.Kubectl.Overview;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Loading;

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

    private static Problem? ProblemOf(string status, string reason)
    {
        var degraded = new Condition { Type = "Degraded", Status = status, Reason = reason, Message = "1 of 2 copies. Remedy: Add a node" };
        var image = LoadedImage.Of("a.invalid/app:1") with { Status = new LoadedImageStatus { Conditions = [degraded] } };
        return LoadedImageProblems.Of(image);
    }
}
