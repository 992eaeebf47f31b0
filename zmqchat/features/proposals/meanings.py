"""Groups questions by their vectors. Import it only when the model is ready."""

import numpy as np

from zmqchat.features.suggestions.vectors.scoring import Scorer, Vectors

SAME_MEANING = 0.7


def group_vectors(vectors: Vectors, counts: list[int], small_talk: Vectors) -> list[list[int]]:
    """Return groups of row numbers, each with its centre first. Small talk is left out."""
    scorer = Scorer(small_talk)
    is_free = np.array([not scorer.is_small_talk(one) for one in vectors])
    similarity = np.einsum("ik,jk->ij", vectors, vectors)  # `@` would use every core
    is_near = similarity >= SAME_MEANING
    groups = []
    for centre in np.argsort(-(similarity * is_near * counts).sum(axis=1), kind="stable"):
        if is_free[centre]:
            is_free[centre] = False
            others = np.flatnonzero(is_near[centre] & is_free)
            is_free[others] = False
            groups.append([int(centre), *others.tolist()])
    return groups
