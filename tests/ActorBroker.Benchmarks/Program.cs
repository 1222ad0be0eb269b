using ActorBroker.Benchmarks.Abuse;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Benchmarks.Connectors;
using ActorBroker.Benchmarks.Delays;
using ActorBroker.Benchmarks.Fleet;
using ActorBroker.Benchmarks.Floor;
using ActorBroker.Benchmarks.Kill;
using ActorBroker.Benchmarks.Links;
using ActorBroker.Benchmarks.Metadata;
using ActorBroker.Benchmarks.Migration;
using ActorBroker.Benchmarks.Native;
using ActorBroker.Benchmarks.Parts;
using ActorBroker.Benchmarks.Scale;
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
    ["share-groups"] => await ShareBenchmark.RunAsync(),
    ["transactions"] => await TransactionBenchmark.RunAsync(),
    ["streams-member"] => await StandbyBenchmark.RunMemberAsync(),
    ["standby", .. var rest] => await StandbyBenchmark.RunAsync(rest),
    ["streams", .. var rest] => await StreamsBenchmark.RunAsync(rest),
    ["delays", .. var rest] => await DelayBenchmark.RunAsync(rest),
    ["floor", .. var rest] => await FloorCommand.RunAsync(rest),
    ["idle"] => await IdleBenchmark.RunAsync(),
    ["librdkafka", .. var rest] => await RdkafkaBenchmark.RunAsync(rest),
    ["parts", .. var rest] => PartsBenchmark.Run(rest),
    ["slow-disk"] => await SlowDiskBenchmark.RunAsync(),
    ["migration"] => await MigrationBenchmark.RunAsync(),
    ["postgres", var address, .. var rest] => await PostgresBenchmark.RunAsync(address, rest),
    ["table", .. var rest] => await TableBenchmark.RunAsync(rest),
    ["table-commits", var python] => await TableCommitsBenchmark.RunAsync(python),
    ["links"] => await LinkBenchmark.RunAsync(),
    ["segments", .. var rest] => SegmentsBenchmark.Run(rest),
    ["metadata"] => await MetadataBenchmark.RunAsync(),
    ["cluster", .. var rest] => await ClusterBenchmark.RunAsync(rest),
    ["fleet", .. var rest] => await FleetBenchmark.RunAsync(rest),
    ["partitions", .. var rest] => await PartitionsBenchmark.RunAsync(rest),
    ["scale", .. var rest] => await ScaleBenchmark.RunAsync(rest),
    ["kill", .. var rest] => await KillCommand.RunAsync(rest),
    ["abuse", .. var rest] => await AbuseBenchmark.RunAsync(rest),
    ["console", .. var rest] => await ConsoleBenchmark.RunAsync(rest),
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
          native
          table [--megabytes N]
          table-commits PYTHON
          tiering PART
          share-groups
          librdkafka [--nodes 1|3] [--runs N]
          transactions
          delays [--waiting N] [--rate N]
          streams [--only copy|count|count-once|count-disk|streamiz]
          standby [--gigabytes N]
          idle
          parts [--filter GLOB]
          links
          slow-disk
          segments [--segments N]
          metadata
          console [--topics N] [--groups N] [--millions N]
          cluster [--partitions N] [--logs DIR] [--set path=value]
          fleet [--nodes N] [--partitions N] [--megabytes N] [--seconds N] [--logs DIR] [--set path=value]
          partitions [--partitions N] [--set path=value]
          scale [--partitions N] [--filled N] [--logs DIR] [--set path=value]
          kill [--times N] [--seed N]
          abuse [--seconds-factor F] [--only KIND]
          floor PORT [0|1|2]
          postgres CONNECTION_STRING
          migration
        """);
    return 2;
}
