using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

public sealed class QuotaManagerTests
{
    private static readonly QuotaEntity Etl = new(QuotaEntity.ClientId, "etl");
    private readonly FakeMetadataLeader _leadership = new();
    private readonly QuotaCommands _quotas;

    public QuotaManagerTests() => _quotas = new QuotaCommands(_leadership);

    [Fact]
    public void Limits_change_individually_and_a_client_without_limits_is_removed()
    {
        Assert.Null(Change(Etl, (QuotaKey.ProducerByteRate, 1000), (QuotaKey.RequestPercentage, 50)));
        Assert.Null(Change(Etl, (QuotaKey.ProducerByteRate, 2000), (QuotaKey.RequestPercentage, null), (QuotaKey.ConsumerByteRate, null)));
        Assert.Equal(new Dictionary<string, double> { [QuotaKey.ProducerByteRate] = 2000 }, _leadership.Committed.Quotas[Etl]);

        Assert.Null(Change(Etl, (QuotaKey.ProducerByteRate, null)));
        Assert.Empty(_leadership.Committed.Quotas);
        Assert.Null(Change(Etl, (QuotaKey.ProducerByteRate, null)));
    }

    [Fact]
    public void Addresses_are_normalized()
    {
        Assert.Null(Change(new QuotaEntity(QuotaEntity.Ip, "::ffff:10.0.0.7"), (QuotaKey.ConnectionCreationRate, 5)));
        Assert.Null(Change(new QuotaEntity(QuotaEntity.Ip, "FD00:0::7"), (QuotaKey.ConnectionCreationRate, 5)));
        Assert.Equal(["10.0.0.7", "fd00::7"], _leadership.Committed.Quotas.Keys.Select(client => client.Name).Order());
    }

    [Theory]
    [InlineData("host", "a", QuotaKey.ProducerByteRate, 1.0, "has no quotas")]
    [InlineData("group", "g", QuotaKey.ProducerByteRate, 1.0, "'group' has no quotas")]
    [InlineData(QuotaEntity.Ip, "example.org", QuotaKey.ProducerByteRate, 1.0, "'example.org' is not an address")]
    [InlineData(QuotaEntity.ClientId, "etl", QuotaKey.ConnectionCreationRate, 1.0, "is not a quota for client-id")]
    [InlineData(QuotaEntity.ClientId, "etl", "retention.ms", 1.0, "retention.ms is not a quota")]
    [InlineData(QuotaEntity.ClientId, null, QuotaKey.ProducerByteRate, 0.0, "0 is not a number above 0")]
    [InlineData(QuotaEntity.ClientId, null, QuotaKey.ProducerByteRate, double.NaN, "is not a number above 0")]
    [InlineData(QuotaEntity.ClientId, null, QuotaKey.ProducerByteRate, double.PositiveInfinity, "is not a number above 0")]
    public void Invalid_quota_is_rejected_by_name(string type, string? name, string key, double? limit, string expected)
    {
        var refused = Change(new QuotaEntity(type, name), (key, limit));
        Assert.Equal(ControllerError.InvalidQuota, refused?.Error);
        Assert.Contains(expected, refused?.Message, StringComparison.Ordinal);
        Assert.Empty(_leadership.Committed.Quotas);
    }

    private ControllerRefused? Change(QuotaEntity client, params (string Key, double? Limit)[] changes)
    {
        _quotas.Change(
            new ChangeQuota(
                new RequestId(1, 0), client, changes.ToImmutableDictionary(each => each.Key, each => each.Limit), ValidateOnly: false),
                    FakeMetadataLeader.Sender);
        _leadership.Commit();
        var reply = Assert.Single(_leadership.Replies);
        _leadership.Replies.Clear();
        return reply as ControllerRefused;
    }
}
