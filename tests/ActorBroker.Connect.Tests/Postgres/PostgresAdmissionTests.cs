using ActorBroker.Connect.Tests.Capture;

namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>One table's problem does not stop the others.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresAdmissionTests(PostgresServer server, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>
{
    private const string Cards = "CREATE TABLE cards (id int PRIMARY KEY, pin text); INSERT INTO cards VALUES (1, 'secret');";
    private const string Outbox = "CREATE TABLE outbox (aggregateid int PRIMARY KEY, payload text);";

    [SkippableTheory]
    [InlineData("pin TYPE int USING 1", "format=change")]
    [InlineData("id TYPE text", "format=after")]
    public async Task A_table_whose_schema_is_refused_returns_when_the_registry_accepts_it(string change, string format)
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, CaptureHarness.Items + Cards);
        var user = await StartAsync(capture, [1, 1], "encoding=avro", format);

        await capture.RunAsync($"ALTER TABLE cards ALTER {change}; UPDATE cards SET id = 5; INSERT INTO items VALUES (2)");

        await user.ExpectAsync("not captured");
        await user.RunAsync("snapshot", "public.cards");
        await capture.ValuesAsync("items", 2);
        Assert.Single(await capture.ValuesAsync("cards", 1));
        await SubjectRemedy.FollowAsync(shared.Harness, user);
        if (format == "format=after")
        {
            await user.ExpectAsync("cards-value");
            await SubjectRemedy.FollowAsync(shared.Harness, user);
        }

        await user.ExpectEqualAsync(1, 2);
    }

    [SkippableTheory]
    [InlineData("", "ALTER TABLE cards ADD pin text")]
    [InlineData("ALTER TABLE cards ADD pin text;", "")]
    public async Task A_table_with_a_renamed_masked_column_stays_out_although_another_column_takes_the_name(string atOnce, string later)
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, CaptureHarness.Items + Cards);
        var user = await StartAsync(capture, [1, 1], "mask=pin");

        await capture.RunAsync($"ALTER TABLE cards RENAME pin TO code; {atOnce} UPDATE cards SET id = 5");
        await user.ExpectAsync("not captured");
        await capture.RunAsync($"INSERT INTO items VALUES (2); {later}");
        await user.RunAsync("restart");

        await capture.ValuesAsync("items", 2);
        await user.ExpectAsync("masked values of pin to the column code");
        await user.RunAsync("restart", "--set", "mask=pin,code");
        await user.ExpectEqualAsync(1, 2);
        Assert.DoesNotContain("secret", string.Concat(await capture.ValuesAsync("cards", 3)), StringComparison.Ordinal);
    }

    [SkippableTheory]
    [MemberData(nameof(HiddenColumnScenarios.All), MemberType = typeof(HiddenColumnScenarios))]
    [MemberData(nameof(HiddenColumnScenarios.Moves), MemberType = typeof(HiddenColumnScenarios))]
    public async Task A_hidden_column_is_not_published_under_another_name(string rule, string steps, string remedy)
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, CaptureHarness.Items + HiddenColumnScenarios.Cards);
        await StartAsync(capture, [1, 1], rule);

        await HiddenColumnScenarios.ExpectHiddenAsync(shared.Harness, capture.Name, "public", capture.RunAsync, steps, remedy);
    }

    [SkippableFact]
    public async Task A_hidden_column_is_followed_outside_the_selection_after_its_table_was_replaced()
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, $"{Cards} CREATE SCHEMA attic");
        var user = await StartAsync(capture, [1], "mask=pin");
        await capture.RunAsync($"ALTER TABLE cards SET SCHEMA attic; {Cards}");
        await capture.ValuesAsync("cards", 3);

        await capture.RunAsync("ALTER TABLE attic.cards RENAME pin TO code");
        await user.RunAsync("restart", "--set", "tables=public.*,attic.*");

        await user.ExpectAsync("attic.cards has lost the masked column pin");
        await user.RunAsync("restart", "--set", "mask=pin,code");
        await user.ExpectEqualAsync(1, 1);
        Assert.DoesNotMatch("secret", Assert.Single(await shared.Harness.ReadAsync($"{capture.Name}.attic.cards", 1)).Value!);
    }

    [SkippableTheory]
    [InlineData("typed-json")]
    [InlineData("avro")]
    public async Task A_mask_reaches_into_JSON_and_composite_columns(string encoding)
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, """
            CREATE TYPE card AS (pin int, until date, note text);
            CREATE TABLE users (id int PRIMARY KEY, doc jsonb, main card, others card[]);
            INSERT INTO users VALUES (1, '{"a":[{"PIN":"secret"}]}', (987654321, 'infinity', 'kept'), '{"(987654321,,kept)"}')
            """);

        await StartAsync(capture, [1], "mask=pin,until", $"encoding={encoding}");

        var value = Assert.Single(await capture.ValuesAsync("users", 1)).Json;
        Assert.DoesNotMatch("secret|987654321|9999", value);
        Assert.Contains("kept", value, StringComparison.Ordinal);
        if (encoding == "avro") return;
        var record = (await shared.Harness.ReadAsync($"{capture.Name}.public.users", 1))[0];
        Assert.DoesNotContain(record.Headers, header => header.Key == Infinities.Header && header.Value is not []);
    }

    [SkippableFact]
    public async Task A_mask_for_an_attribute_that_plain_JSON_has_as_text_is_refused()
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, """
            CREATE TYPE card AS (pin text); CREATE TABLE users (id int PRIMARY KEY, doc jsonb, main card);
            INSERT INTO users VALUES (1, '{"a":[{"PIN":"secret"}]}', ROW('secret'))
            """);
        await shared.Harness.CreateAsync(capture.Name, "postgres", $"from={capture.Database.Address}", "tables=users", "mask=pin");
        var user = new RemedyDriver(shared.Harness, capture.Name);
        await user.ExpectAsync("add main to the setting mask");

        await user.RunAsync("restart", "--set", "mask=pin,main");

        await user.ExpectEqualAsync(1);
        Assert.DoesNotMatch("secret", Assert.Single(await capture.ValuesAsync("users", 1)).Json);
    }

    [SkippableTheory]
    [InlineData("pni", "pin", "outbox=outbox", "outbox-topic={topic}")]
    [InlineData("payload_pni", "payload_pin", "flatten=on")]
    public async Task A_mask_that_matches_no_field_holds_the_first_records_back(string wrong, string right, params string[] settings)
    {
        await using var capture = await CaptureHarness.CreateAsync(
            server, shared, $"{CaptureHarness.Items} CREATE TABLE outbox (aggregateid int PRIMARY KEY, payload jsonb)");
        await capture.RunAsync("DELETE FROM items");
        var user = await StartAsync(capture, [0, 0], [$"mask={wrong},{right}", .. settings]);

        await capture.RunAsync("""INSERT INTO outbox VALUES (2, '{"pin":7}')""");
        Assert.Contains(right, await user.ExpectAsync($"names {wrong}, but the fields are"), StringComparison.Ordinal);

        await user.RunAsync("restart", "--set", $"mask={right}");
        var published = Assert.Single(await shared.Harness.ReadAsync($"{capture.Name}.public.outbox", 1));
        Assert.Contains("pin\":\"***\"", published.Value, StringComparison.Ordinal);
        await user.ExpectHealthyAsync();
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_renamed_column_of_the_filter_reveals_no_row(bool isOnlyTable)
    {
        await using var capture = await StartFilteredAsync(isOnlyTable);

        await FilterScenariosOf(capture).ExpectRenameNoticedAsync(isOnlyTable ? [] : [1]);
    }

    [SkippableFact]
    public async Task A_filter_that_names_the_new_column_in_advance_continues_through_the_rename()
    {
        await using var capture = await StartFilteredAsync(isOnlyTable: true);

        await FilterScenariosOf(capture).ExpectPreparedRenameToContinueAsync();
    }

    [SkippableFact]
    public async Task A_filter_that_names_no_column_is_refused()
    {
        await using var capture = await StartFilteredAsync(isOnlyTable: true);

        await FilterScenariosOf(capture).ExpectMisspelledColumnReportedAsync();
    }

    [SkippableFact]
    public async Task A_mask_that_names_no_column_publishes_nothing()
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, CaptureHarness.Items);
        await StartAsync(capture, [1]);

        await HiddenColumnScenarios.ExpectInexactMaskAsync(shared.Harness, capture.Name, "public", capture.RunAsync);
    }

    [SkippableFact]
    public async Task The_remedy_for_a_dropped_masked_column_unmasks_no_other_table()
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, HiddenColumnScenarios.TwoTables);
        await StartAsync(capture, [1, 1], "mask=pin");

        await HiddenColumnScenarios.ExpectOthersHiddenAsync(shared.Harness, capture.Name, "public", capture.RunAsync);
    }

    [SkippableFact]
    public async Task A_hidden_column_is_forgotten_with_its_connector()
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, Cards);
        var user = await StartAsync(capture, [1], "mask=pin");

        await user.RunAsync("delete");
        await capture.RunAsync("ALTER TABLE cards RENAME pin TO code");

        await shared.Harness.CreateAsync(capture.Name, "postgres", $"from={capture.Database.Address}", "tables=public.*", "mask=pin");
        await user.ExpectAsync("names pin, but the fields are id, code");
        await user.RunAsync("restart", "--set", "mask=pin?");
        await user.ExpectEqualAsync(1);
    }

    [SkippableTheory]
    [InlineData("DROP TABLE outbox", Outbox)]
    [InlineData($"DROP TABLE outbox; {Outbox}", "SELECT")]
    [InlineData("ALTER TABLE outbox RENAME payload TO p; INSERT INTO outbox VALUES (1, 'x')", "ALTER TABLE outbox RENAME p TO payload")]
    public async Task A_broken_outbox_is_a_loss_that_no_snapshot_ends(string damage, string remedy)
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, CaptureHarness.Items + Outbox);
        var user = await StartAsync(capture, [0, 1], "outbox=outbox", "outbox-topic={topic}");

        await capture.RunAsync(damage);
        await user.ExpectAsync("events of the outbox");
        await user.RunAsync("restart");
        await capture.RunAsync("INSERT INTO items VALUES (2)");

        await capture.ValuesAsync("items", 2);
        await capture.RunAsync(remedy);
        await user.RunAsync("snapshot", "public.*");

        // A dropped outbox is also reported as a dropped table, until the connector has seen it return.
        await user.ExpectAsync($"accept {capture.Name} outbox`");
        await user.FollowAsync("events of the outbox");
        await user.ExpectEqualAsync(0, 2);
    }

    [SkippableTheory]
    [InlineData("payload", "outbox-payload=renamed")]
    [InlineData("pin", "mask=pin,renamed")]
    public async Task An_outbox_waits_if_its_events_would_escape_a_mask(string column, string remedy)
    {
        await using var capture = await CaptureHarness.CreateAsync(
            server, shared, $"{CaptureHarness.Items} {Outbox} ALTER TABLE outbox ADD pin text");
        var user = await StartAsync(capture, [0, 1], "outbox=outbox", "outbox-topic={topic}", "mask=pin");

        await capture.RunAsync($$"""ALTER TABLE outbox RENAME {{column}} TO renamed; INSERT INTO outbox VALUES (1, '{"pin":7}', '7')""");

        await user.StatusAsync(status => status.Error?.Contains($"column {column}", StringComparison.Ordinal) == true);
        await user.RunAsync("restart", "--set", remedy);
        var published = Assert.Single(await shared.Harness.ReadAsync($"{capture.Name}.public.outbox", 1));
        Assert.Equal("""{"pin":"***"}""", published.Value);
        Assert.DoesNotContain(published.Headers, header => header.Key is "pin" or "renamed");
        await user.ExpectHealthyAsync();
    }

    private FilterColumnScenarios FilterScenariosOf(CaptureHarness capture) =>
        new(shared.Harness, capture.Name, "public", capture.RunAsync);

    private async Task<CaptureHarness> StartFilteredAsync(bool isOnlyTable)
    {
        var tables = FilterColumnScenarios.Jobs + (isOnlyTable ? "" : CaptureHarness.Items);
        var capture = await CaptureHarness.CreateAsync(server, shared, tables);
        await StartAsync(capture, isOnlyTable ? [1] : [1, 1], FilterColumnScenarios.Filter);
        return capture;
    }

    private async Task<RemedyDriver> StartAsync(CaptureHarness capture, long[] rows, params string[] settings)
    {
        var user = new RemedyDriver(shared.Harness, capture.Name);
        await capture.StartAsync(["tables=public.*", "heartbeat=100ms", .. settings]);
        await user.ExpectEqualAsync(rows);
        return user;
    }
}
