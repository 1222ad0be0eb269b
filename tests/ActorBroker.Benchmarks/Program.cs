using ActorBroker.Benchmarks.Abuse;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Benchmarks.Connectors;
using ActorBroker.Benchmarks.Core;
using ActorBroker.Benchmarks.Delays;
using ActorBroker.Benchmarks.Fleet;
using ActorBroker.Benchmarks.Floor;
using ActorBroker.Benchmarks.Ingest;
using ActorBroker.Benchmarks.Keys;
using ActorBroker.Benchmarks.Kill;
using ActorBroker.Benchmarks.Links;
using ActorBroker.Benchmarks.Metadata;
using ActorBroker.Benchmarks.Migration;
using ActorBroker.Benchmarks.Native;
using ActorBroker.Benchmarks.Parts;
using ActorBroker.Benchmarks.Persistence;
using ActorBroker.Benchmarks.Scale;
using ActorBroker.Benchmarks.Schemas;
using ActorBroker.Benchmarks.Segments;
using ActorBroker.Benchmarks.Shares;
using ActorBroker.Benchmarks.Sleep;
using ActorBroker.Benchmarks.Streams;
using ActorBroker.Benchmarks.Tiering;
using ActorBroker.Benchmarks.WebConsole;

// usage: dotnet run -c Release --project tests/ActorBroker.Benchmarks -- SCENARIO [OPTIONS]; run it without arguments for the list.
return args switch
{
    ["native", .. var rest] => await NativeBenchmark.RunAsync(rest),
    ["core", .. var rest] => await CoreBenchmark.RunAsync(rest),
    ["share-groups", .. var rest] => await ShareBenchmark.RunAsync(rest),
    ["transactions"] => await TransactionBenchmark.RunAsync(),
    ["streams-member"] => await StandbyBenchmark.RunMemberAsync(),
    ["standby", .. var rest] => await StandbyBenchmark.RunAsync(rest),
    ["streams", .. var rest] => await StreamsBenchmark.RunAsync(rest),
    ["committing", .. var rest] => await CommittingBenchmark.RunAsync(rest),
    ["nexmark", .. var rest] => await NexmarkBenchmark.RunAsync(rest),
    ["delays", .. var rest] => await DelayBenchmark.RunAsync(rest),
    ["floor", .. var rest] => await FloorCommand.RunAsync(rest),
    ["idle"] => await IdleBenchmark.RunAsync(),
    ["librdkafka", .. var rest] => await RdkafkaBenchmark.RunAsync(rest),
    ["parts", .. var rest] => PartsBenchmark.Run(rest),
    ["slow-disk"] => await SlowDiskBenchmark.RunAsync(),
    ["slow-leader"] => await SlowLeaderBenchmark.RunAsync(),
    ["trash", .. var rest] => await TrashBenchmark.RunAsync(rest),
    ["repair", .. var rest] => await RepairBenchmark.RunAsync(rest),
    ["migration"] => await MigrationBenchmark.RunAsync(),
    ["mongodb", var address, .. var rest] => await MongoBenchmark.RunAsync(address, rest),
    ["scan", ("postgres" or "mysql") and var kind, var address, .. var rest] => await ScanBenchmark.RunAsync(kind, address, rest),
    ["ddl", ("postgres" or "mysql") and var kind, var address, .. var rest] => await DdlBenchmark.RunAsync(kind, address, rest),
    [("postgres" or "mysql") and var kind, var address, .. var rest] => await CdcBenchmark.RunAsync(kind, address, rest),
    ["import", .. var rest] => await ImportBenchmark.RunAsync(rest),
    ["persistence", .. var rest] => await PersistenceBenchmark.RunAsync(rest),
    ["table", .. var rest] => await TableBenchmark.RunAsync(rest),
    ["table-erase", .. var rest] => await TableEraseBenchmark.RunAsync(rest),
    ["table-commits", var python] => await TableCommitsBenchmark.RunAsync(python),
    ["schemas", .. var rest] => await SchemaBenchmark.RunAsync(rest),
    ["keys", .. var rest] => await KeysBenchmark.RunAsync(rest),
    ["links"] => await LinkBenchmark.RunAsync(),
    ["segments", .. var rest] => SegmentsBenchmark.Run(rest),
    ["metadata"] => await MetadataBenchmark.RunAsync(),
    ["cluster", .. var rest] => await ClusterBenchmark.RunAsync(rest),
    ["failover", .. var rest] => await FailoverBenchmark.RunAsync(rest),
    ["fleet", .. var rest] => await FleetBenchmark.RunAsync(rest),
    ["partitions", .. var rest] => await PartitionsBenchmark.RunAsync(rest),
    ["scale", .. var rest] => await ScaleBenchmark.RunAsync(rest),
    ["kill", .. var rest] => await KillCommand.RunAsync(rest),
    ["abuse", .. var rest] => await AbuseBenchmark.RunAsync(rest),
    ["console", .. var rest] => await ConsoleBenchmark.RunAsync(rest),
    ["tokens"] => await TokenBenchmark.RunAsync(),
    ["ingest", .. var rest] => await IngestBenchmark.RunAsync(rest),
    ["ingest-flood"] => await IngestFlood.RunPeerAsync(),
    ["tiering", .. var rest] => await TieringBenchmark.RunAsync(rest),
    ["tiering-node"] => await TieringBenchmark.RunNodeAsync(),
    ["tiering-reader"] => await TieringBenchmark.RunReaderAsync(),
    ["node-peer"] => await NodePeer.RunAsync(),
    _ => Usage(),
};

static int Usage()
{
    Console.Error.WriteLine("""
        usage: ActorBroker.Benchmarks SCENARIO, where SCENARIO is one of:
          core --tool PATH --node FOLDER... [--only replicated|durable|single]... [--sets N]
          native
          table [--megabytes N]
          table-erase [--rows N]
          table-commits PYTHON
          tiering PART
          share-groups [--rounds N]
          librdkafka [--nodes 1|3] [--runs N]
          transactions
          repair [--megabytes N]
          trash [--megabytes N | --topics N [--before FOLDER]]
          delays [--waiting N] [--rate N]
          streams [--only latency|copy|count|count-partitioned|count-disk|count-uncached|streamiz] [--rounds N]
          committing [--only rates] [--rounds N] [--before FOLDER]
          nexmark [--events N]
          standby [--gigabytes N]
          idle
          parts [--filter GLOB]
          schemas [--rounds N] [--before FOLDER]
          keys [--millions N] [--only produce] [--set path=value]
          links
          slow-disk
          slow-leader
          segments [--segments N]
          metadata
          console [--topics N] [--groups N] [--millions N]
          tokens
          ingest [rates | flood | startup EARLIER_NODE_FOLDER]
          cluster [--partitions N] [--logs DIR] [--set path=value]
          failover [--kills N] [--logs DIR] [--set path=value] [--client name=value]
          fleet [--nodes N] [--partitions N] [--megabytes N] [--seconds N] [--logs DIR] [--set path=value]
          partitions [--partitions N] [--set path=value]
          scale [--partitions N] [--filled N] [--logs DIR] [--set path=value]
          kill [--times N] [--seed N]
          abuse [--seconds-factor F] [--only KIND]
          floor PORT [0|1|2 [flush-partitions|flush-shared-log]]
          postgres|mysql CONNECTION_STRING
          ddl postgres|mysql CONNECTION_STRING [--rows N]
          scan postgres|mysql CONNECTION_STRING [--rows N] [--seconds N]
          mongodb URL [--rows N] [--redis HOST:PORT] [--seconds N]
          import [--events N] [--partitions N]
          persistence [--only writes|recovery] [--seconds N] [--events N]
          migration
        """);
    return 2;
}
