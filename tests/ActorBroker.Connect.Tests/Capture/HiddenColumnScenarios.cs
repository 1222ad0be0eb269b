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

    /// <summary>The same for steps that rename the table to <c>moved</c>.</summary>
    public static TheoryData<string, string, string> Moves => new()
    {
        { "mask=pin", "move; rename", "mask=pin,code" },
        { "mask=pin", "move; read; swap", "mask=pin,note" },
        { "pick=id,note", "pause; move; swap; resume", "pick=id,pin" },
        { "mask=pin", "pause; rename; move; resume", "mask=pin,code" },
        { "mask=pin", "pause; move; rename; reset; resume", "mask=pin,code" },
        { "mask=pin", "pause; rename; restore; move; reset; resume", "mask=pin,code" },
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

    /// <summary>Expects that an entry without a match is refused, and that an optional one leaves out the table it means.</summary>
    internal static async Task ExpectInexactMaskAsync(ConnectHarness harness, string connector, string schema, Func<string, Task> run)
    {
        var user = new RemedyDriver(harness, connector);
        Assert.Contains("mask names pin, but the fields are", (await user.TryAsync("restart", "--set", "mask=pin")).FailedWith(1).Error);
        foreach (var path in (string[])["cards.pin", $"{schema}.cards.pin"])
        {
            Assert.Matches("add pin to the setting mask", (await user.TryAsync("restart", "--set", $"mask={path}?")).FailedWith(1).Error);
        }

        await user.RunAsync("restart", "--set", "mask=code?", "--set", "rename.pin=code");

        await run(Cards);

        Assert.Matches("add pin to the setting mask", await user.ExpectAsync("names code, which does not hide"));

        await user.RunAsync("restart", "--set", "mask=code?,PIN");
        await user.ExpectEqualAsync(1, 1);
        Assert.DoesNotMatch("secret", string.Concat((await harness.ReadAsync($"{connector}.{schema}.cards", 1)).Select(row => row.Value)));
    }

    /// <summary>Expects that <c>cards</c> is left out until the remedy, while <c>items</c> continues.</summary>
    internal static async Task ExpectHiddenAsync(
        ConnectHarness harness, string connector, string schema, Func<string, Task> run, string steps, string remedy)
    {
        var user = new RemedyDriver(harness, connector);
        var name = "cards";
        foreach (var step in steps.Split("; "))
        {
            await (step switch
            {
                "move" => run("ALTER TABLE cards RENAME TO moved"),
                "rename" => AlterAsync($"{Rename} pin TO code"),
                "swap" => AlterAsync(Swap),
                "restore" => run("""
                    CREATE TABLE dump AS SELECT * FROM cards; DROP TABLE cards;
                    ALTER TABLE dump RENAME TO cards; ALTER TABLE cards ADD PRIMARY KEY (id)
                    """),
                "exclude" => user.RunAsync("restart", "--set", $"exclude-tables={schema}.cards"),
                "include" => user.RunAsync("restart", "--set", "exclude-tables="),
                "read" => PublishedAsync(name),
                "alarm" => user.ExpectAsync("lost the"),
                "reset" => user.ResetAsync(),
                "pause" or "resume" => user.RunAsync(step),
                _ when step.StartsWith("RENAME TABLE", StringComparison.Ordinal) => run(step),
                _ => AlterAsync($"ALTER TABLE cards {step}"),
            });
            if (step.Contains("move", StringComparison.Ordinal)) name = "moved";
        }

        await run($"UPDATE {name} SET id = 5; INSERT INTO items VALUES (77, 'b')");

        await Eventually.TrueAsync(
            async () => (await PublishedAsync("items")).Contains("\"id\":77", StringComparison.Ordinal), ConnectHarness.TimeLimit);
        Assert.DoesNotContain("secret", await PublishedAsync("cards"), StringComparison.Ordinal);
        var alarm = await user.ExpectAsync($"not captured: {schema}.{name}");
        Assert.Matches(steps.Contains("reset", StringComparison.Ordinal) ? "lost the|may have been altered" : "lost the", alarm);
        if (name == "moved") await user.RunAsync("restart", "--set", $"exclude-tables={schema}.cards");
        await user.RunAsync("restart", "--set", remedy, "--set", ConfirmationIn(alarm));
        await user.ExpectEqualAsync(name == "moved" ? [2, 1] : [1, 2]);
        Assert.DoesNotContain("secret", await PublishedAsync(name), StringComparison.Ordinal);

        Task AlterAsync(string sql) => run(sql.Replace("cards", name, StringComparison.Ordinal));

        async Task<string> PublishedAsync(string table) =>
            string.Concat((await harness.ReadAsync($"{connector}.{schema}.{table}", 1)).Select(record => record.Value));
    }
}
