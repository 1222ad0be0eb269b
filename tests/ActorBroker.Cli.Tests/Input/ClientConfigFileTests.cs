using ActorBroker.Cli.Input;

namespace ActorBroker.Cli.Tests.Input;

public sealed class ClientConfigFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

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

        Assert.Equal(("shop", "a;b=\"c", "ca.pem"), (security.User, security.Password, security.Authorities));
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
