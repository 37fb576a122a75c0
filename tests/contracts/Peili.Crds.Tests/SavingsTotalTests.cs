namespace Peili.Crds.Tests;

public sealed class SavingsTotalTests
{
    [Fact]
    public void Stored_line_is_read_back_and_a_damaged_one_throws_nothing()
    {
        var random = new Random(1);
        for (var round = 0; round < 1000; round++)
        {
            var since = DateTimeOffset.FromUnixTimeSeconds(random.Next());
            var total = new SavingsTotal(since, random.NextInt64(), random.NextInt64(), random.NextInt64(), random.NextInt64());
            var line = total.ToLine();

            SavingsTotal.Parse($"{line}\r\n").ShouldBe(total);
            SavingsTotal.Parse(line.Insert(random.Next(line.Length), "x")).ShouldBe(SavingsTotal.None);
        }
    }
}
