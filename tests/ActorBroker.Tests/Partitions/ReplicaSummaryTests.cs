using ActorBroker.Log;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Raft;

namespace ActorBroker.Tests.Partitions;

public sealed class ReplicaSummaryTests
{
    /// <summary>A stored format: these bytes must stay readable.</summary>
    private const string Fixture = "0806" + "020201" + "CB01" + "02" + "0000" + "0302010308" + "01" + "0405" + "0B02" + "021506"
        + "0BC901" + "02050A" + "0C05C901" + "003341" + "1F15";

    [Fact]
    public void A_summary_keeps_its_bytes_and_all_its_fields()
    {
        var members = MembershipAt.Initial(new Raft.Membership([new ReplicaId(1), new ReplicaId(2, 7)]));
        var hard = new HardState(5, new ReplicaId(1), 202, [members], Power: new PowerLoss(3, false, 4))
        {
            Controls = new ControlEntries(10, 1, [new ControlEntry(20, 5)]),
        };
        var log = new PassivatedLog(new LeaderEpoch(5), new Offset(11), new LeaderEpoch(4), new Offset(200), -1, 50, 64, IsNew: false);
        var summary = new ReplicaSummary(7, hard, new LogState(10, 200, [new EpochStart(4, 9)]), log, 30, 20);

        var decoded = ReplicaSummary.Decode(Convert.FromHexString(Fixture));

        Assert.Equal(Fixture, Convert.ToHexString(summary.Encode()));
        Assert.Equal(Fixture, Convert.ToHexString(decoded.Encode()));
        Assert.Equal((202, log), (decoded.EndIndex, decoded.Log));
    }

    [Theory]
    [InlineData("")]
    [InlineData("000A0B")]
    public void The_facts_of_format_7_precede_the_rest(string tail)
    {
        var stored = "FFFFFFFFFFFFFFFFFF01" + "04" + "0080FF" + tail + Fixture;

        var decoded = ReplicaSummary.Decode(Convert.FromHexString(stored));

        Assert.Equal([0x00, 0x80, 0xFF], decoded.LogFacts!);
        Assert.Equal(stored, Convert.ToHexString(decoded.Encode()));
    }
}
