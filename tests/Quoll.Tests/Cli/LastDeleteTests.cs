using System.Globalization;
using Quoll.Protocol.Records;
using Quoll.Tools.Backups;
using Quoll.Tools.Transactions;

namespace Quoll.Tests.Cli;

public class LastDeleteTests
{
    // Each change is "second session kind path". Its second is also its zxid.
    [Theory]
    [InlineData(null, "1 A delete /app/a", "2 A delete /apple")]
    [InlineData(1, "1 A delete /app/a", "9 A delete /app/b", "17 A delete /app")]
    [InlineData(1, "1 A delete /app/a", "2 B set /app", "3 A set /other", "4 A delete /app")]
    [InlineData(2, "1 B delete /app/a", "2 A delete /app")]
    [InlineData(12, "1 A delete /app/a", "12 A delete /app")]
    [InlineData(3, "1 A delete /app/a", "2 A set /app", "3 A delete /app")]
    [InlineData(3, "1 A delete /app", "2 B create /app", "3 A delete /app", "4 B create /app")]
    public void A_deletion_begins_with_the_deletes_that_its_session_made_just_before(int? first, params string[] log)
    {
        var deletion = new LastDelete("/app");

        foreach (var words in log.Select(line => line.Split(' ')))
        {
            var second = long.Parse(words[0], CultureInfo.InvariantCulture);
            var header = new TxnHeader(words[1][0], 0, second, second * 1000, 0);
            deletion.Add(new LoggedChange(header, words[2], words[3], ""));
        }

        Assert.Equal((long?)first, deletion.First?.Value);
    }
}
