using System.Runtime.InteropServices;

namespace Quoll.Core;

internal static class InPlaceLists
{
    /// <summary>
    /// Adds an element, which the caller must set. <see cref="List{T}.Add"/> would copy it twice, and the native
    /// program calls a function for each copy of more than 64 bytes.
    /// </summary>
    public static ref T AddInPlace<T>(this List<T> list)
    {
        CollectionsMarshal.SetCount(list, list.Count + 1);
        return ref CollectionsMarshal.AsSpan(list)[^1];
    }
}
