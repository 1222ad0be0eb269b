using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
public sealed class MaskWatchTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private ConnectHarness Harness => shared.Harness;

    [Fact]
    public async Task A_source_reports_a_mask_until_a_record_has_the_field()
    {
        var file = Path.Combine(Harness.Folder, "users.jsonl");
        await File.WriteAllTextAsync(file, """{"email":"a@b"}""" + "\n");
        await Harness.CreateAsync("users", "files", $"from={file}", "topic=users", "mask=emial,phone");
        await using var user = new RemedyDriver(Harness, "users");
        await user.ExpectAsync("names emial, phone, which no record has had");

        await File.AppendAllTextAsync(file, """{"phone":"1"}""" + "\n");
        await user.ExpectAsync("names emial, which no record has had");

        // The rare field stays known through the restart.
        await user.RunAsync("restart", "--set", "mask=email,phone,nmae");
        await File.AppendAllTextAsync(file, """{"email":"c@d"}""" + "\n");
        await user.ExpectAsync("names nmae, which no record has had");

        await user.RunAsync("restart", "--set", "mask=email,phone");
        await File.AppendAllTextAsync(file, """{"email":"e@f"}""" + "\n");
        Assert.Equal("""{"email":"***"}""", (await Harness.ReadAsync("users", 4))[^1].Value);
        await user.ExpectHealthyAsync();
    }

    [Fact]
    public async Task A_sink_reports_a_mask_only_after_a_row()
    {
        await Harness.ProduceAsync("people", SinkDriver.Row(1, null));
        await using var user = await RemedyDriver.StartSinkAsync(Harness, "people", "sql", "to=sqlite:people.db", "mask=EMAIL");
        var idle = await user.StatusAsync(status => status is { State: ConnectorState.Running, Lag.Amount: 0 });
        Assert.Null(idle.Lag!.Alarm);

        await Harness.ProduceAsync("people", SinkDriver.Row(2, """{"id":2,"email":"a@b"}"""));

        await user.ExpectAsync("names EMAIL, which no record has had");
    }
}
