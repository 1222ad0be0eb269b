using ActorBroker.Cli;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Erasure;
using ActorBroker.Query;

using var io = CliIo.OfProcess() with { QueryEngine = QueryRun.RunAsync, TableReader = TableSearch.ReadAsync };
return await CommandLine.RunAsync(args is ["--version"] or [EraseCommand.Name, ..] ? args : [QueryCommand.Name, .. args], io);
