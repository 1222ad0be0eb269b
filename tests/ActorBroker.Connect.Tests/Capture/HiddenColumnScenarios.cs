using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Tests.Capture;

/// <summary>The ways in which a masked or excluded column can get a name that is published, for every SQL source.</summary>
public static class HiddenColumnScenarios
{
    public const string Cards = "CREATE TABLE cards (id int PRIMARY KEY, pin text, note text); INSERT INTO cards VALUES (1, 'secret', '');";
    public const string TwoTables =
        $"{Cards} CREATE TABLE keycards (id int PRIMARY KEY, pin text, code text); INSERT INTO keycards VALUES (1, 'secret', 'a');";

    public const string Swap = $"{Rename} pin TO code; {Rename} note TO pin; {Rename} code TO note";
    public const string SwapInPlace = "CHANGE pin note text AFTER id, CHANGE note pin text AFTER id";
    private const string Rename = "ALTER TABLE cards RENAME COLUMN";

    /// <summary>A rule, the steps, and the setting that the alarm asks for.</summary>
    public static TheoryData<string, string, string> All => new()
    {
        { "mask=pin", "swap", "mask=pin,note" },
        { "pick=id,note", "swap", "pick=id,pin" },
        { "mask=pin", "DROP note; RENAME COLUMN pin TO note", "mask=pin,note" },
        { "mask=pin", "exclude; rename; ADD pin text; include", "mask=pin,code" },
        { "mask=pin", "exclude; swap; include", "mask=pin,note" },
        { "mask=pin", "rename; alarm; reset", "mask=pin,code" },
        { "mask=pin", "pause; rename; reset; resume", "mask=pin,code" },
        { "mask=pin", "pause; rename; ADD pin text; reset; resume", "mask=pin,code,note" },
        { "pick=id,note", "pause; swap; reset; resume", "pick=id,pin" },
        { "mask=pin", "pause; DROP note; RENAME COLUMN pin TO note; restore; reset; resume", "mask=pin,note" },
    };

    /// <summary>The setting with the code that an alarm asks for, or with none.</summary>
    public static string ConfirmationIn(string alarm) =>
        $"checked-columns={Regex.Match(alarm, @"\w+(?= to the setting checked-columns)").Value}";

    /// <summary>Expects that the remedy for <c>cards</c> leaves <c>keycards</c>, which shares its names, masked and equal.</summary>
    internal static async Task ExpectOthersHiddenAsync(ConnectHarness harness, string connector, string schema, Func<string, Task> run)
    {
        var user = new RemedyDriver(harness, connector);
        await run("ALTER TABLE cards DROP pin, ADD code text; UPDATE cards SET id = 5");

        var alarm = await user.ExpectAsync("lost the");

        Assert.Matches("add code to the setting mask.*connect snapshot.*undo that.*keycards", alarm);
        Assert.Contains(await user.VerifyAsync(), result => result is { Error: null, Equal: 1 });
        foreach (var setting in (string[])["mask=pin,code", "mask=pin"])
        {
            await user.RunAsync("restart", "--set", setting);
            await user.ExpectHealthyAsync();
            await user.RunAsync("snapshot", $"{schema}.*");
            await user.ExpectEqualAsync(1, 1);
        }

        var published = await harness.ReadAsync($"{connector}.{schema}.keycards", 3);
        Assert.DoesNotContain("secret", string.Concat(published.Select(record => record.Value)), StringComparison.Ordinal);
    }

    /// <summary>Expects that <c>cards</c> is left out until the remedy, while <c>items</c> continues.</summary>
    internal static async Task ExpectHiddenAsync(
        ConnectHarness harness, string connector, string schema, Func<string, Task> run, string steps, string remedy)
    {
        var user = new RemedyDriver(harness, connector);
        foreach (var step in steps.Split("; "))
        {
            await (step switch
            {
                "rename" => run($"{Rename} pin TO code"),
                "swap" => run(Swap),
                "restore" => run("""
                    CREATE TABLE dump AS SELECT * FROM cards; DROP TABLE cards;
                    ALTER TABLE dump RENAME TO cards; ALTER TABLE cards ADD PRIMARY KEY (id)
                    """),
                "exclude" => user.RunAsync("restart", "--set", $"exclude-tables={schema}.cards"),
                "include" => user.RunAsync("restart", "--set", "exclude-tables="),
                "alarm" => user.ExpectAsync("lost the"),
                "reset" => user.ResetAsync("truncate-first=on"),
                "pause" or "resume" => user.RunAsync(step),
                _ => run($"ALTER TABLE cards {step}"),
            });
        }

        await run("UPDATE cards SET id = 5; INSERT INTO items VALUES (77, 'b')");

        await Eventually.TrueAsync(
            async () => (await PublishedAsync("items")).Contains("\"id\":77", StringComparison.Ordinal), ConnectHarness.TimeLimit);
        Assert.DoesNotContain("secret", await PublishedAsync("cards"), StringComparison.Ordinal);
        var alarm = await user.ExpectAsync("not captured");
        Assert.Matches(steps.Contains("reset", StringComparison.Ordinal) ? "lost the|may have been altered" : "lost the", alarm);
        await user.RunAsync("restart", "--set", remedy, "--set", ConfirmationIn(alarm));
        await user.ExpectEqualAsync(1, 2);
        Assert.DoesNotContain("secret", await PublishedAsync("cards"), StringComparison.Ordinal);

        async Task<string> PublishedAsync(string table) =>
            string.Concat((await harness.ReadAsync($"{connector}.{schema}.{table}", 1)).Select(record => record.Value));
    }
}
