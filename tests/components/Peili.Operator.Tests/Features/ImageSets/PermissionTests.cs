using Peili.Crds;

namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>Only the registry's own answer to a set's credentials permits a pull, or marks an image as deleted.</summary>
public sealed class PermissionTests
{
    private const string Public = "registry.test/shop:1";
    private const string Private = ModelCluster.Private + "shop:1";
    private const string Hidden = ModelCluster.Hidden + "shop:1";
    private const string ByDigest = "registry.test/shop@sha256:1111111111111111111111111111111111111111111111111111111111111111";

    private static readonly TimeSpan s_settle = TimeSpan.FromMinutes(30);

    [Theory]
    [InlineData(Private, true, true)]
    [InlineData(Private, true, false)]
    [InlineData(Private, false, true)]
    [InlineData(Private, false, false)]
    [InlineData(Hidden, true, false)]
    [InlineData(Hidden, false, false)]
    public void An_outage_does_not_grant_what_the_registry_has_not(string image, bool isListed, bool startsInOutage)
    {
        var cluster = Holding(image, copies: 2, isListed);
        cluster.IsRegistryDown = startsInOutage;
        cluster.Run(s_settle);

        cluster.IsRegistryDown = true;
        cluster.Run(s_settle);
        cluster.RestartOperator();
        cluster.Run(s_settle);

        cluster.Status.Images.Select(status => (status.Nodes, status.PulledAt, status.DeletedAt)).ShouldBe([(1, null, null)]);
        cluster.Condition("Degraded").Status.ShouldBe("True");
    }

    [Fact]
    public void The_remedy_for_an_image_without_a_registry_makes_the_copies()
    {
        var cluster = Holding(Public, copies: 2);
        cluster.IsRegistryDown = true;
        cluster.Run(s_settle);
        cluster.Condition("Degraded").Message.ShouldContain("spec.allowUnverified");

        cluster.Edit(spec => spec with { AllowUnverified = true });
        cluster.Run(TimeSpan.FromMinutes(2));

        (cluster.Status.Images[0].Nodes, cluster.Condition("Degraded").Status).ShouldBe((2, "False"));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(2, false)]
    public void An_image_that_was_deleted_before_the_set_gets_both_explanations_and_the_remedy_works(int copies, bool isListed)
    {
        var cluster = Holding(Public, copies, isListed);
        cluster.Deleted.Add(Public);
        cluster.Run(s_settle);

        var message = cluster.Condition("Degraded").Message;
        message.ShouldContain($"Nodes have {Public}, but the registry responds with 404");
        message.ShouldMatch("deleted.*hides.*imagePullSecrets.*allowUnverified.*every pod");

        cluster.Edit(spec => spec with { AllowUnverified = true });
        cluster.Run(TimeSpan.FromMinutes(5));
        (cluster.Status.Images[0].Nodes, cluster.Condition("Degraded").Status).ShouldBe((copies, "False"));
    }

    [Theory]
    [InlineData(Private, false)]
    [InlineData(Public, true)]
    public void AllowUnverified_is_not_advised_for_rejected_credentials_or_an_image_that_no_node_has(string image, bool isListed)
    {
        var cluster = isListed ? new ModelCluster(SetPlannerTests.Nodes(3), copies: 2, images: [image]) : Holding(image, 2, isListed);
        cluster.Deleted.Add(Public);

        cluster.Run(s_settle);

        cluster.Condition("Degraded").Status.ShouldBe("True");
        cluster.Condition("Degraded").Message.ShouldNotContain("allowUnverified");
    }

    [Theory]
    [InlineData(Public, MovedTags.Follow)]
    [InlineData(Public, MovedTags.Ignore)]
    [InlineData(ByDigest, MovedTags.Follow)]
    public void An_image_that_needs_no_pull_gets_its_permission_before_the_outage(string image, MovedTags movedTags)
    {
        var cluster = Holding(image, copies: 1);
        cluster.Edit(spec => spec with { MovedTags = movedTags, CheckInterval = "24h" });
        cluster.Run(s_settle);
        cluster.AllPods.ShouldBe(1);

        cluster.IsRegistryDown = true;
        cluster.Edit(spec => spec with { Copies = 2 });
        cluster.Run(TimeSpan.FromMinutes(2));

        cluster.Status.Images[0].Nodes.ShouldBe(2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_permission_does_not_outlast_its_secret(bool leavesSpec)
    {
        var cluster = WithSecret(Private);

        cluster.IsRegistryDown = true;
        cluster.Secrets.Clear();
        cluster.Edit(spec => spec with { Copies = 2, ImagePullSecrets = leavesSpec ? [] : spec.ImagePullSecrets });
        cluster.Run(s_settle);
        cluster.Status.Images[0].Nodes.ShouldBe(1);

        cluster.Secrets.Add("login");
        cluster.Run(TimeSpan.FromMinutes(2));
        cluster.Status.Images[0].Nodes.ShouldBe(leavesSpec ? 1 : 2);
    }

    [Fact]
    public void A_lost_secret_is_reported_and_makes_no_deletion()
    {
        var cluster = WithSecret(Hidden);

        cluster.Secrets.Clear();
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Condition("Degraded").Reason.ShouldBe("SecretMissing");
        cluster.Run(s_settle);
        cluster.Status.Images[0].DeletedAt.ShouldBeNull();

        cluster.Secrets.Add("login");
        cluster.Run(TimeSpan.FromMinutes(1));
        cluster.Condition("Degraded").Status.ShouldBe("False");
    }

    [Theory]
    [InlineData(Public, true)]
    [InlineData(Public, false)]
    [InlineData(ByDigest, true)]
    [InlineData(ByDigest, false)]
    public void A_pods_not_found_is_checked_at_once_and_only_the_sets_own_counts(string image, bool isListed)
    {
        var cluster = Holding(image, copies: 1, isListed);
        cluster.Edit(spec => spec with { CheckInterval = "24h" });
        cluster.Run(s_settle);

        cluster.NotFound.Add(image);
        cluster.Run(TimeSpan.FromMinutes(5));
        cluster.Status.Images[0].DeletedAt.ShouldBeNull();
        cluster.AllPods.ShouldBeInRange(2, 16);

        cluster.Deleted.Add(image);
        cluster.Run(TimeSpan.FromMinutes(1));
        cluster.Status.Images[0].DeletedAt.ShouldNotBeNull();
        cluster.Edit(spec => spec with { Copies = 3 });
        cluster.Run(s_settle);
        (cluster.Status.Images[0].Nodes, cluster.Condition("Degraded").Status).ShouldBe((3, "False"));
    }

    [Fact]
    public void A_deletion_outlasts_an_outage_and_ends_when_the_registry_has_the_image_again()
    {
        var cluster = Holding(Public, copies: 1);
        cluster.Run(s_settle);
        cluster.Deleted.Add(Public);
        cluster.Run(s_settle);

        cluster.IsRegistryDown = true;
        cluster.Run(s_settle, () => cluster.Status.Images[0].DeletedAt.ShouldNotBeNull());
        cluster.Condition("Degraded").Status.ShouldBe("False");

        cluster.IsRegistryDown = false;
        cluster.Deleted.Clear();
        cluster.Run(TimeSpan.FromMinutes(4));
        cluster.Status.Images[0].DeletedAt.ShouldBeNull();
    }

    [Fact]
    public void A_secret_with_new_content_needs_a_new_permission()
    {
        var cluster = WithSecret(Private);

        cluster.IsRegistryDown = true;
        cluster.SecretContent = ModelCluster.WrongPassword;
        cluster.Edit(spec => spec with { Copies = 2 });
        cluster.Run(s_settle);
        cluster.Status.Images[0].Nodes.ShouldBe(1);

        cluster.IsRegistryDown = false;
        cluster.SecretContent = "rotated";
        cluster.Run(TimeSpan.FromMinutes(2));
        cluster.Status.Images[0].Nodes.ShouldBe(2);
        cluster.Condition("Degraded").Status.ShouldBe("False");
    }

    [Theory]
    [InlineData(Private)]
    [InlineData(Hidden)]
    public void A_wrong_password_is_reported_within_a_minute_and_makes_no_deletion(string image)
    {
        var cluster = WithSecret(image);
        cluster.Edit(spec => spec with { CheckInterval = "1h" });
        cluster.Secrets.Clear();
        cluster.Run(TimeSpan.FromSeconds(10));

        cluster.Secrets.Add("login");
        cluster.SecretContent = ModelCluster.WrongPassword;
        cluster.Run(TimeSpan.FromMinutes(1));
        var degraded = cluster.Condition("Degraded");
        cluster.Run(TimeSpan.FromHours(2));

        cluster.Status.Images[0].DeletedAt.ShouldBeNull();
        degraded.Status.ShouldBe("True");
    }

    private static ModelCluster WithSecret(string image)
    {
        var cluster = Holding(image, copies: 1);
        cluster.Secrets.Add("login");
        cluster.Edit(spec => spec with { ImagePullSecrets = [new() { Name = "login" }] });
        cluster.Run(s_settle);
        cluster.Status.Images[0].PulledAt.ShouldNotBeNull();
        return cluster;
    }

    /// <summary>Three nodes, of which the first has the image.</summary>
    private static ModelCluster Holding(string image, int copies, bool isListed = true)
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(3), copies, images: isListed ? [image] : []);
        cluster.Bring(cluster.Nodes[0], image);
        if (!isListed)
        {
            cluster.Deploy("cart", image);
            cluster.StartPod(cluster.Nodes[0], image);
        }

        return cluster;
    }
}
