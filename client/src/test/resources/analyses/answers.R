# Invents awkward rows, and writes R's answers on all of them: Rscript answers.R [ROWS [SEED]]
# Needs the packages survival and jsonlite. AnalysesAgainstRTest reads rows.csv and answers.json.
suppressPackageStartupMessages({ library(survival); library(jsonlite); library(splines) })
given <- as.integer(commandArgs(TRUE))
n <- if (length(given) > 0) given[1] else 300
set.seed(if (length(given) > 1) given[2] else 1)

d <- data.frame(site = sample(c("a", "b", "c"), n, TRUE), age = round(rnorm(n, 60, 10)),
                stamp = round(1.7e9 + rnorm(n, 0, 50), 2), trace = signif(rexp(n) * 1e-9, 4),
                year = sample(1990:2020, n, TRUE), arm = sample(c("x", "y", "z"), n, TRUE),
                years = round(runif(n, 0.1, 9), 2), flat = 0.1)
d$arm[d$site == "c" & d$arm == "z"] <- "y"
risk <- with(d, (age - 60) / 15 + (stamp - 1.7e9) / 100 + trace * 3e8 + (arm == "y"))
d <- transform(d, months = 12 * age + 3, year2 = year^2, year3 = year^3, beds = match(site, letters) * 70.3,
               ill = rbinom(n, 1, plogis(risk - 0.5)), cost = round(1e8 + 30 * risk + rnorm(n, 0, 4), 3),
               visits = rpois(n, years * exp(risk / 2)), cells = rpois(n, exp(risk / 4 + 18 * (arm == "y"))),
               time = ceiling(rexp(n, exp(risk / 2)) * 15) / 10, died = rbinom(n, 1, 0.7))
d$marker <- d$ill * rbinom(n, 1, 0.2)
d$spared <- (1 - d$died) * rbinom(n, 1, 0.4)
d$old <- as.integer(d$age > 60)
d$wild <- replace(round(risk, 2), which(d$ill == 1)[1], 99999)
d$age[sample(n, n / 50)] <- NA
d$arm[sample(n, n / 60)] <- NA
write.csv(d, "rows.csv", row.names = FALSE, quote = FALSE)
d <- read.csv("rows.csv", stringsAsFactors = TRUE)

arm <- "{name: arm, values: [x, y, z]}"
spline <- "{name: age, knots: [45, 55, 63, 75]}"
usual <- paste0("covariates: [age, stamp, trace, ", arm, "]")
joint <- function(fit) {
  places <- if (inherits(fit, "coxph")) fit$assign else attrassign(model.matrix(fit), terms(fit))
  places <- lapply(places[grep("ns\\(|:", names(places))], function(i) i[!is.na(coef(fit)[i])])
  unname(vapply(places[lengths(places) > 1], function(i) sum(coef(fit)[i] * solve(vcov(fit)[i, i], coef(fit)[i])), 0))
}
general <- function(job, formula, family) {
  fit <- suppressWarnings(glm(formula, family, d, maxit = 50))
  # glm's standard errors are those of its last step but one.
  for (again in 1:3) fit <- suppressWarnings(glm(formula, family, d, start = replace(coef(fit), is.na(coef(fit)), 0)))
  terms <- coef(summary(fit))
  width <- if (family == "gaussian") qt(0.975, fit$df.residual) else qnorm(0.975)
  list(job = job, rows = nobs(fit), first = unname(fitted(fit)[1]), joint = I(if (family == "gaussian") numeric() else joint(fit)),
       terms = cbind(terms, terms[, 1] + width * terms[, 2]), aic = AIC(fit),
       statistics = I(if (family == "gaussian") numeric() else fit$null.deviance - fit$deviance))
}
cox <- function(job, formula, ties) {
  fit <- coxph(formula, d, ties = ties, control = coxph.control(eps = 1e-11, toler.chol = 1e-12))
  terms <- na.omit(coef(summary(fit))[, -2])
  # coxph's own Wald test passes over terms whose variance is tiny beside that of another.
  wald <- sum(terms[, 3] * solve(cov2cor(vcov(fit)), terms[, 3]))
  list(job = paste0("method: cox, time: time, event: died, ", job), rows = fit$n, aic = AIC(fit), joint = I(joint(fit)),
       hazards = if (grepl("hazards-test", job)) cox.zph(fit, "identity")$table else list(),
       terms = cbind(terms, terms[, 1] + qnorm(0.975) * terms[, 2]),
       statistics = c(2 * diff(fit$loglik), wald, fit$score))
}
regressions <- list(
  general(paste("method: logistic, outcome: ill,", usual), ill ~ age + stamp + trace + arm, "binomial"),
  general("method: logistic, outcome: ill, site-effects: true, covariates: [age, months, flat, {name: arm, values: [x, y, z], reference: y}]",
          ill ~ age + months + flat + relevel(arm, "y") + site, "binomial"),
  general("method: logistic, outcome: ill, covariates: [{name: arm, values: [w, x, y, z]}, wild]", ill ~ arm + wild, "binomial"),
  general("method: logistic, outcome: ill, covariates: [year, year2, year3]", ill ~ year + year2 + year3, "binomial"),
  general(paste("method: linear, outcome: cost,", usual), cost ~ age + stamp + trace + arm, "gaussian"),
  general("method: linear, outcome: age, offset: years, covariates: [year]", age ~ year + offset(years), "gaussian"),
  general(paste("method: poisson, outcome: visits, exposure: years,", usual), visits ~ age + stamp + trace + arm + offset(log(years)), "poisson"),
  general(paste0("method: poisson, outcome: cells, covariates: [age, trace, ", arm, "]"), cells ~ age + trace + arm, "poisson"),
  cox(usual, Surv(time, died) ~ age + stamp + trace + arm + strata(site), "efron"),
  cox("ties: breslow, covariates: [age, beds, trace]", Surv(time, died) ~ age + trace + strata(site), "breslow"),
  general(paste0("method: logistic, outcome: ill, covariates: [", spline, ", {name: trace, log: true}, ", arm, "], interactions: [[arm, trace]]"),
          ill ~ ns(age, knots = c(55, 63), Boundary.knots = c(45, 75)) + log(trace) * arm, "binomial"),
  general("method: linear, outcome: {name: years, log: true}, covariates: [age, year, {name: time, log: true, knots: [0.2, 1, 4]}], interactions: [[age, year], [age, time]]",
          log(years) ~ age * (year + ns(log(time), knots = log(1), Boundary.knots = log(c(0.2, 4)))), "gaussian"),
  general("method: poisson, outcome: visits, exposure: years, covariates: [{name: arm, values: [w, x, y, z]}, {name: site, values: [a, b, c]}], interactions: [[arm, site]], cells: pooled",
          visits ~ arm * site + offset(log(years)), "poisson"),
  general("method: logistic, outcome: ill, covariates: [year], complete: [age, arm, year]", ill ~ year + age + arm - age - arm, "binomial"),
  cox(paste0("proportional-hazards-test: true, cells: pooled, covariates: [", spline, ", years, ", arm, "], interactions: [[years, arm]]"),
      Surv(time, died) ~ ns(age, knots = c(55, 63), Boundary.knots = c(45, 75)) + years * arm + strata(site), "efron"),
  cox("proportional-hazards-test: true, ties: breslow, covariates: [age, beds, {name: trace, log: true}]",
      Surv(time, died) ~ age + log(trace) + strata(site), "breslow"))

cut <- transform(d, died = died * (time <= 3), exact = time, time = pmin(ceiling(round(time / 0.3, 9)) * 0.3, 3))
fit <- survfit(Surv(time, died) ~ arm, cut)
survival <- list(points = with(fit, cbind(time, n.risk, n.event, n.censor, surv, surv * std.err, lower, upper)),
                 medians = do.call(cbind, quantile(fit, 0.5)), plain = survdiff(Surv(time, died) ~ arm, cut)$chisq,
                 stratified = survdiff(Surv(exact, died) ~ arm + strata(site), cut)$chisq)

described <- lapply(c(list(all = d), split(d, d$site)), function(part) c(
  lapply(part[c("age", "stamp", "trace", "wild")], function(x) c(
    sum(is.na(x)), mean(x, na.rm = TRUE), sd(x, TRUE), quantile(x, 1:3 / 4, TRUE))),
  list(arm = c(sum(is.na(part$arm)), table(part$arm)))))

# A category's standardised difference is that of Yang and Dalton (2012), with its matrix written out.
difference <- function(x, y) {
  if (is.numeric(x)) return(abs(mean(x, na.rm = TRUE) - mean(y, na.rm = TRUE)) / sqrt((var(x, na.rm = TRUE) + var(y, na.rm = TRUE)) / 2))
  p <- c(proportions(table(x)))[-1]
  q <- c(proportions(table(y)))[-1]
  sqrt(sum((p - q) * solve((diag(p + q) - p %o% p - q %o% q) / 2, p - q)))
}
grouped <- lapply(d[c("age", "trace", "site")], function(column) {
  parts <- unname(split(column, d$arm))
  list(difference = mean(combn(parts, 2, function(pair) difference(pair[[1]], pair[[2]]))),
       groups = lapply(parts, function(x) c(sum(is.na(x)), if (is.factor(x)) table(x) else c(
         mean(x, na.rm = TRUE), sd(x, TRUE), quantile(x, 1:3 / 4, TRUE)))))
})

writeLines(toJSON(list(regressions = regressions, survival = survival, described = described, grouped = grouped),
                  digits = I(15), auto_unbox = TRUE, na = "null", pretty = TRUE), "answers.json")
