using Google.Protobuf;
using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;

namespace Peili.NodeAgent.Tests.Grants;

/// <summary>The grants that open single images.</summary>
public sealed class GrantedImagesTests
{
    private const string App = "registry.test/team/app";

    private static readonly DateTimeOffset s_start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly GrantList s_empty = new() { Repository = App };
    private static readonly RegistryPath s_tag = ContentRequest.Parse($"{App}:1")!.Path;

    [Fact]
    public void Import_opens_its_image_for_ever_and_nothing_else()
    {
        var list = s_empty.WithImport(Image(1, s_start), s_start);
        for (var day = 1; day <= 100; day++)
        {
            list = list.Checked(s_start.AddDays(day));
            list.HasAnySecret().ShouldBeFalse();
        }

        list.IsImported(DigestOf(1)).ShouldBeTrue();
        list.IsImported(DigestOf(2)).ShouldBeFalse();
        list.IsPublic().ShouldBeFalse();
    }

    [Fact]
    public void Tokens_that_change_often_push_out_no_image_of_a_quiet_secret_and_the_list_fits_into_a_message()
    {
        var quiet = Key(0, "shop");
        var list = s_empty.WithUse(quiet, s_start).WithImage(quiet, Image(0, s_start), s_start);
        for (var number = 1; number <= 300; number++)
        {
            var (token, now) = (Key(number, "node"), s_start.AddHours(3 * number));
            list = list.WithUse(token, now).WithHost($"https://{number,190}", now).Checked(now);
            list = list.WithImage(token, Image(number, now), now).WithImage(token, Image(1000 + number, now), now);
            new GrantList(list) { ListsImages = true }.CalculateSize().ShouldBeLessThanOrEqualTo(GrantExchange.MaxLength);
        }

        list.FindValid(quiet.Id).ShouldBeNull();
        list.HasPulled(quiet, s_tag, DigestOf(0)).ShouldBeTrue();
        list.HasPulled(Key(300, "node"), s_tag, DigestOf(300)).ShouldBeTrue();
    }

    [Fact]
    public void Images_survive_a_renewal_that_does_not_list_them_and_are_news()
    {
        var key = Key(1, "shop");
        var granted = s_empty.WithUse(key, s_start);
        var pulled = granted.WithImage(key, Image(1, s_start), s_start);

        var renewed = granted.WithUse(key, s_start.AddHours(2)).Merge(pulled, s_start.AddHours(2));

        renewed.HasPulled(key, s_tag, DigestOf(1)).ShouldBeTrue();
        pulled.HasNewsFor(granted).ShouldBeTrue();
    }

    private static Digest DigestOf(int number) => Digest.Of(System.Security.Cryptography.SHA256.HashData(BitConverter.GetBytes(number)));

    private static GrantedImage Image(int number, DateTimeOffset now) => GrantedImages.Describe(s_tag, DigestOf(number), now);

    private static GrantKey Key(int number, string account) => new(Id(number), Id(-number), ByteString.CopyFromUtf8(account));

    private static ByteString Id(int number) => ByteString.CopyFromUtf8($"{number,CredentialHashes.Length}");
}
