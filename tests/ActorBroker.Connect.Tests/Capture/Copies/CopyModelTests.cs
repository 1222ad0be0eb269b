namespace ActorBroker.Connect.Tests.Capture.Copies;

[Trait(Tier.Name, Tier.Integration)]
public abstract class CopyModelTests
{
    [SkippableFact]
    public Task A_copy_equals_its_source_or_the_status_has_a_remedy_that_works() => CdcModel.RunCopiesAsync(Create);

    private protected abstract ModelServers Create();

    public sealed class OfPostgres : CopyModelTests
    {
        private protected override ModelServers Create() => new PostgresModelServers();
    }

    public sealed class OfMariaDb : CopyModelTests
    {
        private protected override ModelServers Create() => new MariaDbModelServers();
    }

    public sealed class OfMongoDb : CopyModelTests
    {
        private protected override ModelServers Create() => new MongoModelServers();
    }
}
