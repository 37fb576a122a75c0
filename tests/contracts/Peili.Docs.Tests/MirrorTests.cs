using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Peili.Crds;
using Peili.Docs.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.Docs.Tests;

/// <summary>RegistryMirrors and ImageSets that a reader would copy are such as the API server takes.</summary>
public sealed class MirrorTests
{
    private static readonly JsonSerializerOptions s_strict = new(CrdJson.Default.Options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    [Fact]
    public void Every_RegistryMirror_has_fields_that_there_are_and_keeps_the_rules()
    {
        foreach (var mirror in OfKind(CrdKinds.RegistryMirror.Kind))
        {
            mirror["apiVersion"]!.ToString().ShouldBe(CrdKinds.RegistryMirror.ApiVersion);
            mirror["spec"].Deserialize<RegistryMirrorSpec>(s_strict);
            RegistryMirrorValidation.Validate(mirror.Deserialize(CrdJson.Default.RegistryMirror)!).ShouldBeEmpty();
        }
    }

    [Fact]
    public void Every_ImageSet_has_fields_that_there_are_and_keeps_the_rules()
    {
        foreach (var set in OfKind(CrdKinds.ImageSet.Kind))
        {
            set["apiVersion"]!.ToString().ShouldBe(CrdKinds.ImageSet.ApiVersion);
            set["spec"].Deserialize<ImageSetSpec>(s_strict);
            ImageSetValidation.Validate(set.Deserialize(CrdJson.Default.ImageSet)!).ShouldBeEmpty();
        }
    }

    private static JsonObject[] OfKind(string kind)
    {
        JsonObject[] found =
        [
            .. Page.All.SelectMany(page => page.Blocks)
                .SelectMany(block => block.Language == "yaml" ? [block.Text] : Shell.HereDocuments(block.Text))
                .SelectMany(text => YamlDocuments.Read(text))
                .Where(document => document["kind"]?.ToString() == kind),
        ];
        found.ShouldNotBeEmpty();
        return found;
    }
}
