using ActorBroker.Cli.Input;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Input;

public sealed class ClientConfigFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-client-config-");
    private readonly string _path;
    private readonly string _authority;

    public ClientConfigFileTests()
    {
        (_path, _authority) = (Path.Combine(_folder.FullName, "client.properties"), Path.Combine(_folder.FullName, "ca.pem"));
        File.WriteAllText(_authority, "not a certificate");
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("ssl.ca.location=missing.pem", "ssl.ca.location=missing.pem: no such file")]
    [InlineData("ssl.certificate.location=ca.pem", "error: ")]
    public async Task An_unusable_TLS_file_fails_a_command_with_one_line(string setting, string expected)
    {
        await File.WriteAllTextAsync(_path, $"security.protocol=SSL\n{setting}\n");

        var run = await CliRun.OfAsync("connect", "status", "-F", _path, "-b", "127.0.0.1:1");

        Assert.Contains(expected, run.FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_misspelled_property_gets_a_warning_and_those_of_other_clients_do_not()
    {
        await File.WriteAllTextAsync(_path, "sasl.pasword=secret\nlinger.ms=5\nssl.crl.location=a.crl\nsasl.mechanisms=PLAIN\n");

        var run = await CliRun.OfAsync("topics", "list", "-F", _path, "-b", "127.0.0.1:1");

        Assert.Equal(
            [$"warning: {_path}: sasl.pasword is ignored. Did you mean sasl.password?"],
            run.Error.Split(Environment.NewLine).Where(line => line.StartsWith("warning", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_Java_client_file_gives_its_credentials_and_PEM_truststore()
    {
        File.WriteAllText(_path, """
            ! production
            security.protocol: SASL_SSL
            sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
                username='shop' \
                password="a;b=\\"c";
            ssl.truststore.type=PEM
            ssl.truststore.location=ca.pem
            """);

        var security = ClientConfigFile.Read(_path).Security;

        Assert.Equal(("shop", "a;b=\"c", _authority), (security.User, security.Password, security.Authorities));
    }

    [Theory]
    [InlineData("# comment\n\nsecret", "line 3 is not NAME=VALUE")]
    [InlineData("sasl.jaas.config=M required username=a password=secret;\nssl.truststore.location=a.jks", "ssl.truststore.type=PEM")]
    public void An_error_names_the_place_and_no_secret(string content, string expected)
    {
        File.WriteAllText(_path, content);
        var message = Assert.Throws<CliException>(() => ClientConfigFile.Read(_path)).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }
}
