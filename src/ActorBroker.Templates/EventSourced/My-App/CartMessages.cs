using System.Collections.Immutable;

namespace ActorBroker.Samples.Carts;

public interface ICartCommand
{
    string CartId { get; }
}

public sealed record Item(string Product, int Quantity);

/// <summary>Command. The reply is <see cref="CartState"/>.</summary>
public sealed record GetCart(string CartId) : ICartCommand;

/// <summary>Command. The reply is <see cref="CartState"/> once the event is stored, or <see cref="AddItemRefused"/>.</summary>
public sealed record AddItem(string CartId, Item Item) : ICartCommand;

public sealed record AddItemRefused(string Reason);

/// <summary>Event. It is stored as JSON under the type's name, so keep that name and those of its properties.</summary>
public sealed record ItemAdded(string Product, int Quantity);

/// <summary>The quantity of each product. Snapshots store it like an event.</summary>
public sealed record CartState(ImmutableDictionary<string, long> Items)
{
    public CartState After(ItemAdded added) => new(Items.SetItem(added.Product, Items.GetValueOrDefault(added.Product) + added.Quantity));
}
