using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Samples.Carts;

/// <summary>One cart. It is an ordinary persistent actor: nothing in it knows the broker.</summary>
public sealed class CartActor : ReceivePersistentActor
{
    public const int SnapshotInterval = 20;

    private CartState _state = new([]);

    public CartActor(string id)
    {
        PersistenceId = $"cart-{id}";
        Recover<SnapshotOffer>(offer => _state = (CartState)offer.Snapshot);
        Recover<ItemAdded>(added => _state = _state.After(added));
        Command<GetCart>(_ => Sender.Tell(_state));
        Command<AddItem>(command => Add(command.Item));
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    private void Add(Item item)
    {
        if (string.IsNullOrWhiteSpace(item.Product) || item.Quantity < 1)
        {
            Sender.Tell(new AddItemRefused("An item needs a product, and a quantity of at least 1."));
            return;
        }

        Persist(new ItemAdded(item.Product, item.Quantity), added =>
        {
            _state = _state.After(added);
            Sender.Tell(_state);
            if (LastSequenceNr % SnapshotInterval == 0) SaveSnapshot(_state);
        });
    }
}
