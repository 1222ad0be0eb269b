using ActorBroker.Security.Audit;
using ActorBroker.Tests.Controller;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Security;

public sealed class AuditTrailTests
{
    private const string Proxy = "10.0.0.1";

    private readonly FakeTimeProvider _clock = new();
    private readonly RecordingActorRef _writer = new();
    private readonly AuditTrail _trail;

    public AuditTrailTests() => _trail = new AuditTrail(_writer, node: 1, _clock);

    private AuditEntry Last => ((WriteAudit)_writer.Messages[^1]).Entry;

    [Theory]
    [InlineData("eve", "Login")]
    [InlineData("ANONYMOUS", "Connect")]
    [InlineData("ANONYMOUS", "Metadata")]
    [InlineData("mallory", "Metadata")]
    public void Denials_of_one_user_are_not_suppressed_by_those_of_others(string name, string action)
    {
        for (var i = 0; i < 5000; i++) _trail.Add(name, $"10.0.0.{i % 20}", null, action, "", "no");

        _trail.Add("eve", Proxy, null, "DeleteTopics", "orders", "no right");

        Assert.Equal(("eve", "DeleteTopics"), (Last.User, Last.Action));
    }

    [Fact]
    public void Per_request_authentication_is_audited_once_a_minute_per_address()
    {
        for (var i = 0; i < 100; i++) _trail.AddRepeatedAuthentication("eve", $"10.0.0.{i % 2}", "http", "Basic");
        _clock.Advance(TimeSpan.FromMinutes(1));

        _trail.AddRepeatedAuthentication("eve", Proxy, "http", "Basic");

        Assert.Equal((3, "Login", 0), (_writer.Messages.Count, Last.Action, Last.Missing));
    }

    [Theory]
    [InlineData("Login")]
    [InlineData("DeleteTopics")]
    public void Suppressed_denials_are_counted_in_the_next_audit_record(string action)
    {
        for (var i = 0; i < 250; i++) _trail.Add("eve", Proxy, null, action, "", "no");
        _clock.Advance(TimeSpan.FromMinutes(1));

        _trail.Add("eve", Proxy, null, action, "", "no");

        Assert.Equal((201, 50), (_writer.Messages.Count, Last.Missing));
    }
}
