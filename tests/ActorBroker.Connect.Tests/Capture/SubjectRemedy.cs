using ActorBroker.Connect.Schemas;

namespace ActorBroker.Connect.Tests.Capture;

internal static class SubjectRemedy
{
    /// <summary>Relaxes the compatibility level of the subject that a connector's status names.</summary>
    public static async Task FollowAsync(ConnectHarness harness, RemedyDriver user)
    {
        var subject = (await user.ExpectAsync("PUT /config/")).Split('/', ' ', ',', ')')[3].TrimEnd('.');
        var request = new RegistryRequest("PUT", ["config", subject], _ => null, """{"compatibility":"NONE"}"""u8.ToArray());
        Assert.Equal(200, (await new SchemaRegistry(harness.Client).AnswerAsync(request, default)).Status);
    }
}
