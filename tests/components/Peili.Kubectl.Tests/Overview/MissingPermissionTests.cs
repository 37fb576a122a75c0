using Peili.Kubectl.Common.Api;

namespace Peili.Kubectl.Tests.Overview;

/// <summary>The refusals are worded as the API server's authorizer words them.</summary>
public sealed class MissingPermissionTests
{
    [Theory]
    [InlineData("list", "pods", "", "peili-system", "list pods in the namespace peili-system. docs/security.md")]
    [InlineData("create", "pods/portforward", "", "peili-system", "create pods/portforward in the namespace peili-system. docs")]
    [InlineData("list", "deployments", "apps", null, "list deployments.apps in the whole cluster. docs")]
    [InlineData("list", "registrymirrors", "peili.dev", null, "ClusterRoleBinding to peili-viewer")]
    [InlineData("create", "loadedimages", "peili.dev", null, "ClusterRoleBinding to peili-image-loader")]
    [InlineData("patch", "registrymirrors", "peili.dev", null, "ClusterRoleBinding to peili-editor")]
    public void The_advice_names_the_permission_and_only_a_role_that_has_it(
        string verb, string resource, string group, string? inNamespace, string expected)
    {
        var scope = inNamespace is null ? "at the cluster scope" : $"in the namespace \"{inNamespace}\"";
        var refusal = $"it is forbidden: User \"dev\" cannot {verb} resource \"{resource}\" in API group \"{group}\" {scope}";

        MissingPermission.Advise(refusal).ShouldNotBeNull().ShouldContain(expected);
    }

    [Fact]
    public void A_refusal_by_admission_asks_for_no_permission() =>
        MissingPermission.Advise("pods \"a\" is forbidden: violates PodSecurity \"restricted:latest\"").ShouldBeNull();
}
