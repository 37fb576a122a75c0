using System.Security.Cryptography;
using System.Text;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>Draws situations. A seed and a number determine each one.</summary>
internal sealed class Situations
{
    private readonly Random _random;

    private Situations(string origin) => _random = new Random(BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes(origin))));

    public static Situation Draw(int seed, int number)
    {
        var origin = $"PEILI_FUZZ_SEED={seed} PEILI_OUTAGE_SITUATION={number}";
        return new Situations(origin).Draw() with { Origin = TestScope.IsAll ? $"PEILI_TEST_ALL=1 {origin}" : origin };
    }

    private Situation Draw()
    {
        var behavior = DrawBehavior();
        var mirror = Mostly(Mirror.None, 70);
        var fault = Chance(60) ? DrawFault(behavior) : null;
        return new Situation
        {
            Release = AnyOf(OutageCluster.Releases),
            Behavior = behavior,
            Fault = fault,
            AnswersSlowly = fault is null && Chance(15),
            Mirror = mirror,
            MirrorFailure = mirror == Mirror.Broken ? DrawFailureOfOtherHost() : null,
            Access = behavior.Authentication == Authentication.None ? Access.Public : Mostly(Access.Public, 35),
            IsHeld = Chance(80),
            Change = Chance(30) ? Change.TagMoved : Mostly(Change.None, 70),
            ByDigest = Chance(30),
            HasIndex = Chance(40),
            History = Mostly(History.None, 80),
            LastHostFailure = Chance(25) ? DrawFailureOfOtherHost() : null,
        };
    }

    /// <summary>A silent host costs containerd 10 to 30 s for each blob, and a page with 200 ends the pull.</summary>
    private Failure DrawFailureOfOtherHost() => AnyOf(Enum.GetValues<Failure>().Where(failure =>
        failure is not (Failure.Page200 or Failure.RedirectToPage) && !new Fault(Step.Registry, failure).IsSilent));

    private Behavior DrawBehavior()
    {
        var route = Mostly(Route.Direct, 65);
        return new Behavior
        {
            Authentication = Any<Authentication>(),
            Denial = Mostly(Denial.InsufficientScope, 50),
            Blobs = Any<BlobSource>(),
            Redirects = Chance(25),
            Head = Mostly(HeadAnswer.Complete, 70),
            Transport = route == Route.ContainerdProxy ? Transport.PublicCa : Mostly(Transport.PublicCa, 85),
            Route = route,
            DelayMilliseconds = Chance(80) ? 0 : AnyOf([30, 150]),
        };
    }

    /// <summary>Draws a step that the registry has, then a failure that is possible there.</summary>
    private Fault DrawFault(Behavior behavior)
    {
        var step = AnyOf(Enum.GetValues<Step>().Append(Step.Registry).Append(Step.Registry).Where(step => step switch
        {
            Step.Redirect => behavior.Redirects,
            Step.Token => behavior.Authentication >= Authentication.OwnTokens,
            _ => true,
        }));
        var isHost = step switch
        {
            Step.Registry or Step.Redirect => true,
            Step.Token => behavior.Authentication != Authentication.OwnTokens,
            Step.Blob => behavior.Blobs != BlobSource.Registry,
            _ => false,
        };
        return AnyOf(Enum.GetValues<Failure>().Select(failure => new Fault(step, failure)).Where(fault => isHost
            ? !fault.NeedsTls || behavior.Transport != Transport.PlainHttp
            : fault.Failure is Failure.Page503 or >= Failure.RequestReset));
    }

    private bool Chance(int percent) => _random.Next(100) < percent;

    private T Any<T>()
        where T : struct, Enum => AnyOf(Enum.GetValues<T>());

    private T Mostly<T>(T usual, int percent)
        where T : struct, Enum => Chance(percent) ? usual : AnyOf(Enum.GetValues<T>().Except([usual]));

    private T AnyOf<T>(IEnumerable<T> values) => _random.GetItems(values.ToArray(), 1)[0];
}
