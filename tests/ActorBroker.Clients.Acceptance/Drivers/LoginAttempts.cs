using ActorBroker.Clients.Acceptance.Programs;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance.Drivers;

/// <summary>One way to authenticate to a secured node.</summary>
/// <param name="Mechanism">A SASL mechanism, or SSL for a client certificate.</param>
/// <param name="Secret">A password, a token, or a file with a certificate and its key.</param>
internal sealed record Login(string Broker, string Mechanism, string Secret);

/// <summary>Has clients write one record with each of several credentials, concurrently.</summary>
internal sealed class LoginAttempts(ClosedNode closed, string topic)
{
    public const string Ok = "ok";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <returns>For each attempt, <see cref="Ok"/> or the client's error.</returns>
    public async Task<string[]> RunAsync(string client, params Login[] logins) => client switch
    {
        "kafkajs" => await ScriptAsync(ClientPrograms.KafkaJs, logins),
        "@platformatic/kafka" => await ScriptAsync(ClientPrograms.Platformatic, logins),
        "kcat" => await Task.WhenAll(logins.Select(KcatAsync)),
        _ => await Task.WhenAll(logins.Select(ConfluentAsync)),
    };

    /// <summary>The credentials as librdkafka settings.</summary>
    public Dictionary<string, string> SettingsOf(Login login)
    {
        Dictionary<string, string> settings = login.Mechanism switch
        {
            "SSL" => new() { ["security.protocol"] = "SSL", ["ssl.certificate.location"] = login.Secret, ["ssl.key.location"] = login.Secret },
            "OAUTHBEARER" => new() { ["security.protocol"] = "SASL_SSL", ["sasl.mechanism"] = login.Mechanism },
            _ => new() { ["security.protocol"] = "SASL_SSL", ["sasl.mechanism"] = login.Mechanism, ["sasl.username"] = ClosedNode.User, ["sasl.password"] = login.Secret },
        };
        (settings["bootstrap.servers"], settings["ssl.ca.location"]) = (login.Broker, closed.Authority);
        return settings;
    }

    /// <returns>A file as kcat and the command line tool read it.</returns>
    public string FileOf(Login login, params string[] more) => closed.Write(string.Join('\n', [.. SettingsOf(login).Select(each => $"{each.Key}={each.Value}"), .. more, ""]));

    private async Task<string[]> ScriptAsync(ClientProgram program, Login[] logins)
    {
        const string Outcome = "outcome ";
        await program.RequireAsync();
        string[] arguments = [ClientPrograms.Script("logins.js"), program.Name, topic, closed.Authority, ClosedNode.User, .. logins.Select(login => $"{login.Broker},{login.Mechanism},{login.Secret}")];
        var (_, output) = await ChildProcess.RunAsync("node", arguments, Patience, ClientPrograms.NodeEnvironment);
        string[] outcomes = [.. output.Split('\n').Where(line => line.StartsWith(Outcome, StringComparison.Ordinal)).Select(line => line[Outcome.Length..])];
        Assert.True(outcomes.Length == logins.Length, output);
        return outcomes;
    }

    private async Task<string> KcatAsync(Login login)
    {
        await ClientPrograms.Kcat.RequireAsync();
        var (exitCode, output) = await ChildProcess.RunAsync("kcat", ["-F", FileOf(login), "-P", "-t", topic, closed.Write("kcat")], Patience);
        return exitCode == 0 ? Ok : output;
    }

    private async Task<string> ConfluentAsync(Login login)
    {
        var outcome = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var producer = new ProducerBuilder<Null, string>(SettingsOf(login))
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, error) => outcome.TrySetResult(error.Reason))
            .SetOAuthBearerTokenRefreshHandler((client, _) => client.OAuthBearerSetToken(login.Secret, DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds(), ClosedNode.User))
            .Build();
        producer.Produce(topic, new Message<Null, string> { Value = "confluent-net" }, report => outcome.TrySetResult(report.Error.IsError ? report.Error.Reason : Ok));
        return await outcome.Task.WaitAsync(Patience);
    }
}
