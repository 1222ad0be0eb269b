using ActorBroker.Cli;
using ActorBroker.Cli.Commands;
using ActorBroker.Query;

using var io = CliIo.OfProcess() with { QueryEngine = QueryRun.RunAsync };
return await CommandLine.RunAsync(args is ["--version"] ? args : [QueryCommand.Name, .. args], io);
