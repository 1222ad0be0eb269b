using ActorBroker.Administration;

namespace ActorBroker.Cli.Tests.Input;

public sealed class QuantitiesTests
{
    [Theory]
    [InlineData("retention.ms", "1d", "86400000")]
    [InlineData("retention.ms", " 1.5 Hours ", "5400000")]
    [InlineData("retention.ms", "1h 30m", "5400000")]
    [InlineData("retention.ms", "2w", "1209600000")]
    [InlineData("retention.ms", "86400", "86400")]
    [InlineData("retention.ms", "-1", "-1")]
    [InlineData("retention.bytes", "10 GiB", "10737418240")]
    [InlineData("retention.bytes", "10GB", "10000000000")]
    [InlineData("segment.bytes", "0.5g", "536870912")]
    [InlineData("cleanup.policy", "1d", "1d")]
    public void A_value_with_a_unit_becomes_a_plain_number(string name, string typed, string plain) =>
        Assert.Equal(plain, Quantities.SettingValueOf(name, typed));

    [Theory]
    [InlineData("retention.ms", "1M")]
    [InlineData("retention.ms", "1 month")]
    [InlineData("retention.ms", "1,5d")]
    [InlineData("retention.ms", "-1d")]
    [InlineData("retention.ms", "1h30")]
    [InlineData("retention.ms", "0.5ms")]
    [InlineData("retention.ms", "10 GiB")]
    [InlineData("retention.ms", "99999999999999y")]
    [InlineData("retention.bytes", "1d")]
    [InlineData("retention.bytes", "99999999999999 TiB")]
    public void A_value_that_is_ambiguous_or_too_large_is_refused_with_examples(string name, string typed) => Assert.Contains(
        "such as", Assert.Throws<AdministrationException>(() => Quantities.SettingValueOf(name, typed)).Message, StringComparison.Ordinal);
}
