using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("ActorBroker.Backup")]
