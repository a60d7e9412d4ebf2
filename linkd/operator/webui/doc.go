// Package webui is what people see of Holdline in a browser: the page of a cluster, which every
// node serves beside the operators' API, and that of `linkd dev`.
//
// The files are plain HTML, CSS and JavaScript, and in the binary; the page asks the operators'
// API as linkctl does. Nothing is loaded from elsewhere. Two libraries are included as their makers
// distribute them: uPlot 1.6.32 draws the plots (MIT licence, files/uplot.LICENSE), and Idiomorph 0.8.0
// updates the document in place (Zero-Clause BSD licence, files/idiomorph.LICENSE).
//
// A view only requests data and returns elements. status.js knows whether the node responds and has a
// leader, cluster.js applies that to every view, and freshness.js shows it.
//
// It never decides who may see what: that is the API's, see linkd/operator/access.
package webui
