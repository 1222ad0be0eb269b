using ActorBroker.Cli.Input;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class BootstrapAddressesTests
{
    [Theory]
    [InlineData("localhost:9093", "localhost:9093")]
    [InlineData("localhost", "localhost:9092")]
    [InlineData("[::1]:9093", "[::1]:9093")]
    [InlineData("[::1]", "[::1]:9092")]
    [InlineData("::1", "[::1]:9092")]
    [InlineData("fe80::", "[fe80::]:9092")]
    [InlineData("my_broker-1.shop:9093", "my_broker-1.shop:9093")]
    [InlineData("a:1, b:2 ,c", "a:1 b:2 c:9092")]
    public void An_address_list_is_read(string text, string expected) =>
        Assert.Equal(expected, string.Join(' ', BootstrapAddresses.Parse(text)));

    [Theory]
    [InlineData("")]
    [InlineData(",")]
    [InlineData(":9092")]
    [InlineData("a:")]
    [InlineData("a:0")]
    [InlineData("a:65536")]
    [InlineData("a:x")]
    [InlineData("http://a:9092")]
    [InlineData("a:9092/b")]
    [InlineData("a:-1")]
    [InlineData("[::1")]
    [InlineData("[::1]9092")]
    public void Invalid_address_is_rejected_with_its_text(string text)
    {
        var refused = Assert.Throws<UsageException>(() => BootstrapAddresses.Parse(text));
        Assert.Contains($"'{text}'", refused.Message, StringComparison.Ordinal);
    }
}
