using System.Net;
using System.Security.Cryptography;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Peers;

namespace Peili.NodeAgent.Tests.Transfers;

public sealed class FetchWindowTests
{
    private const int Start = 1000;
    private const int Length = 100_000;

    private static readonly Peer s_one = new("one", new IPEndPoint(IPAddress.Loopback, 1));
    private static readonly Peer s_two = new("two", new IPEndPoint(IPAddress.Loopback, 2));

    private readonly byte[] _blob = RandomNumberGenerator.GetBytes(Start + Length);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task What_many_fill_in_any_order_and_give_up_in_between_is_read_in_order(int seed)
    {
        var random = new Random(seed);
        var window = new FetchWindow(Start, _blob.Length, new byte[7777]);
        using var stop = new CancellationTokenSource();
        var filled = new Peer[_blob.Length];
        var fillers = Enumerable.Range(0, 4).Select(number => Task.Run(() => FillAsync(window, new Random((seed * 10) + number), number % 2 == 0 ? s_one : s_two, filled, stop.Token))).ToArray();

        var read = new List<byte>();
        var buffer = new byte[3000];
        while (!window.IsOver)
        {
            var wanted = random.Next(1, buffer.Length);
            await window.ReadableAsync(wanted).WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
            var count = window.Read(buffer.AsSpan(0, wanted), out var sender);
            filled.AsSpan(Start + read.Count, count).ContainsAnyExcept(sender).ShouldBeFalse("somebody else sent this");
            read.AddRange(buffer.AsSpan(0, count));
        }

        await stop.CancelAsync();
        await Task.WhenAll(fillers);
        read.ToArray().AsSpan().SequenceEqual(_blob.AsSpan(Start)).ShouldBeTrue();
    }

    [Fact]
    public void Nobody_writes_over_what_is_not_read_yet()
    {
        var window = new FetchWindow(0, Length, new byte[100]);

        var first = window.Take(s_one, 60, out _)!;
        window.Take(s_two, 60, out var room).ShouldBeNull();
        room.IsCompleted.ShouldBeFalse();
        Fill(window, first, 60);
        window.Read(new byte[10], out _).ShouldBe(10);
        room.IsCompleted.ShouldBeFalse();
        window.Read(new byte[10], out _).ShouldBe(10);

        room.IsCompleted.ShouldBeTrue();
        window.Take(s_two, 60, out _)!.Start.ShouldBe(60);
    }

    [Fact]
    public void What_one_left_goes_to_the_next_before_anything_new()
    {
        var window = new FetchWindow(0, Length, new byte[1000]);
        var left = window.Take(s_one, 100, out _)!;
        window.Take(s_two, 100, out _);
        Fill(window, left, 30);
        window.Leave(left);

        var rest = window.Take(s_two, 100, out _)!;

        (rest.Start, rest.End).ShouldBe((30, 100));
        window.Read(new byte[100], out var sender).ShouldBe(30);
        sender.ShouldBe(s_one);
    }

    [Fact]
    public void Abandoned_it_ends_with_the_first_byte_that_is_missing()
    {
        var window = new FetchWindow(0, Length, new byte[1000]);
        var first = window.Take(s_one, 100, out _)!;
        var second = window.Take(s_two, 100, out _)!;
        Fill(window, second, 100);
        Fill(window, first, 40);

        window.Abandon();

        window.Read(new byte[200], out _).ShouldBe(40);
        window.IsOver.ShouldBeTrue();
        window.ReadableAsync(1).IsCompleted.ShouldBeTrue();
    }

    [Fact]
    public void Streams_double_while_that_adds_speed()
    {
        var count = new StreamCount(100);
        count.Value.ShouldBe(2);
        count.See(190);
        count.Value.ShouldBe(4);
        count.See(360);
        count.Value.ShouldBe(8);
        count.See(370);
        count.Value.ShouldBe(4);
        count.IsSettled.ShouldBeTrue();

        count.Retry();
        count.Value.ShouldBe(8);
        count.IsSettled.ShouldBeFalse();
    }

    [Fact]
    public void Two_streams_that_are_no_faster_than_one_are_one()
    {
        var count = new StreamCount(100);
        count.See(110);
        count.Value.ShouldBe(1);
    }

    private void Fill(FetchWindow window, Stretch stretch, int count)
    {
        while (count > 0)
        {
            var memory = window.MemoryOf(stretch);
            memory = memory[..Math.Min(count, memory.Length)];
            _blob.AsMemory((int)stretch.Filled, memory.Length).CopyTo(memory);
            window.Fill(stretch, memory.Length);
            count -= memory.Length;
        }
    }

    private async Task FillAsync(FetchWindow window, Random random, Peer sender, Peer[] filled, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            if (window.Take(sender, random.Next(1, 4000), out var room) is not { } stretch)
            {
                await room.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            while (stretch.Filled < stretch.End)
            {
                if (random.Next(10) == 0)
                {
                    window.Leave(stretch);
                    break;
                }

                var count = random.Next(1, (int)(stretch.End - stretch.Filled) + 1);
                filled.AsSpan((int)stretch.Filled, count).Fill(sender);
                Fill(window, stretch, count);
                await Task.Yield();
            }
        }
    }
}
