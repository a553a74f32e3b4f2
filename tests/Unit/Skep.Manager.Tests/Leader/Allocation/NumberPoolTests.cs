using CsCheck;
using Skep.Leader.Allocation;
using Xunit;

namespace Skep.UnitTests.Leader.Allocation;

public sealed class NumberPoolTests
{
    [Fact]
    public void It_gives_numbers_in_turn_and_not_the_one_just_freed()
    {
        var pool = new NumberPool(10, 13);
        Assert.Equal([10, 11], Take(pool, 2));
        pool.Release(10);
        Assert.Equal([12, 13, 10], Take(pool, 3));
        Assert.False(pool.TryTakeNext(out _));
    }

    [Fact]
    public void What_was_freed_comes_back_last_and_in_that_order()
    {
        var pool = new NumberPool(10, 17);
        Assert.Equal([10, 11, 12, 13], Take(pool, 4));
        foreach (var number in new[] { 12, 10, 13 })
            pool.Release((UInt128)number);
        Assert.Equal([14, 15, 16, 17], Take(pool, 4));
        pool.Release(14);
        Assert.False(pool.IsTaken(14));
        Assert.True(pool.TryTake(10));
        Assert.Equal([12, 13, 14, -1], Take(pool, 4));
    }

    [Fact]
    public void A_number_outside_the_range_is_given_only_by_value()
    {
        var pool = new NumberPool(10, 11);
        Assert.True(pool.TryTake(80));
        Assert.False(pool.TryTake(80));
        Assert.Equal([10, 11], Take(pool, 2));
        pool.Release(80);
        Assert.True(pool.TryTake(80));
    }

    [Fact]
    public void It_goes_on_at_any_place_of_its_rotation()
    {
        var pool = new NumberPool(1_000, 1_199);
        pool.TryTake(1_131);
        pool.GoOnFrom(130 + (7 * 200));
        Assert.Equal([1_130, 1_132], Take(pool, 2));
    }

    [Fact]
    public void It_behaves_like_a_set() =>
        Gen.Select(Gen.Int[1, 200], Gen.Int[0, 399].Array[0, 600]).Sample((size, steps) =>
        {
            var pool = new NumberPool(1_000, 1_000 + (UInt128)(size - 1));
            var model = new HashSet<int>();
            foreach (var step in steps)
            {
                var number = 1_000 + (step % size);
                switch (step % 4)
                {
                    case 0:
                        Assert.Equal(model.Add(number), pool.TryTake((UInt128)number));
                        break;
                    case 1:
                        model.Remove(number);
                        pool.Release((UInt128)number);
                        break;
                    default:
                        Assert.Equal(model.Count < size, pool.TryTakeNext(out var next));
                        if (model.Count < size)
                            Assert.True((int)next >= 1_000 && (int)next < 1_000 + size && model.Add((int)next));
                        break;
                }
                Assert.Equal(model.Contains(number), pool.IsTaken((UInt128)number));
            }
        });

    private static int[] Take(NumberPool pool, int count) => [.. Enumerable.Range(0, count).Select(_ => pool.TryTakeNext(out var n) ? (int)n : -1)];
}
